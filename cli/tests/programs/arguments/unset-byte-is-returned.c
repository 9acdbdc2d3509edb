// expect: FALSE
// run: --checks default,uninitialized --steplimit 300M -DLINKAGE=
// run: --checks default,uninitialized --steplimit 300M -DLINKAGE=static --function peek
// The generated caller discards the result, but a real one uses it.
LINKAGE unsigned char peek(const int *flag) {
  unsigned char bytes[2];
  bytes[1] = 1;
  return bytes[*flag & 1];
}
