// expect: ERROR
// output: fuzz-target-wrong-type.c:3:5: no inputs can be built for 'LLVMFuzzerTestOneInput'
int LLVMFuzzerTestOneInput(int size) { return 0; }
