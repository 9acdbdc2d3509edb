// options: harness write-to-constant
// Only the second store may go to the input.
char input[1], other[1];
void LLVMFuzzerTestOneInput(char *data) { *other = 1; *data = 2; }
void harness(void) { LLVMFuzzerTestOneInput(input); }
