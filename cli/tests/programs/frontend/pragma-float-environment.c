// expect: TRUE
// output: '#pragma STDC FENV_ACCESS' applies only with clang
// output: a pragma permits fused floating-point operations
#pragma STDC CX_LIMITED_RANGE OFF
#pragma STDC FENV_ACCESS ON
#pragma STDC FP_CONTRACT ON
int main(void) { return 0; }
