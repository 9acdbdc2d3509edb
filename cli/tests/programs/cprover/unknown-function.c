// expect: UNKNOWN
// run: --undefined-functions skip
// output: __CPROVER_atomic_begin
void __CPROVER_atomic_begin(void);
int main(void) { __CPROVER_atomic_begin(); }
