int divisor;
int LLVMFuzzerInitialize(int *argc, char ***argv) {
  if ((*argv)[0][0] && !(*argv)[*argc]) divisor = *argc;
  return 0;
}
