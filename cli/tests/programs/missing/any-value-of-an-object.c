// expect: TRUE
#include "project.h"
int main(void) { return table_length > 0 ? 100 / table_length : 0; }
