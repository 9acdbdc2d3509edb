// expect: UNKNOWN
// run: --preset bmc-sat
// output: not supported
#include <stdio.h>
extern int count[];
int main(void){ return sscanf("1","%d",count + 1); }
