// expect: UNKNOWN
// run: --steplimit 200M
// output: 'error'
// Another file defines this function, whose second argument is no format.
void error(const char *message, int line, int column);
int main(int argc, char **argv) {
  if (argc > 1) error(argv[1], 1, 2);
  return argv[0][0];
}
