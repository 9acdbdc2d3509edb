// expect: ERROR
// output: 'weak' in '#pragma clang attribute'
#pragma clang attribute push(__attribute__((weak)), apply_to = function)
int hook(void);
#pragma clang attribute pop
int main(void) { return 0; }
