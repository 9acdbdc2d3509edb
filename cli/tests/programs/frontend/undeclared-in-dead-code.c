// expect: ERROR
// output: undeclared-in-dead-code.c:5:17: the undeclared identifier 'missing'
int main(void) {
  { int missing = 0; }
  if (0) return missing;
}
