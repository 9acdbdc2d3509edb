// expect: UNKNOWN
// output: inline assembly
void reach_error(void);
void fail(void) { reach_error(); }
int main(void) { __asm__("call fail"); }
