// expect: ERROR
// output: '#pragma STDC CX_LIMITED_RANGE ON'
#pragma STDC CX_LIMITED_RANGE ON
int main(void) { return 0; }
