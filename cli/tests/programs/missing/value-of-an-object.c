// expect: UNKNOWN
// output: value of 'table_length', which no file defines
#include "project.h"
int main(void) { return 100 / table_length; }
