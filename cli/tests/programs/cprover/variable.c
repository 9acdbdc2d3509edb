// expect: UNKNOWN
// output: CBMC's variable '__CPROVER_rounding_mode'
extern int __CPROVER_rounding_mode;
int main(void) { __CPROVER_rounding_mode = 1; }
