// expect: FALSE
// output: array-length
signed char width(void);
int main(void) { return __builtin_alloca(width()) == 0; }
