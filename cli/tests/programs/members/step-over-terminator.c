// expect: UNKNOWN
// run: --64 --preset absint --self-check
// output: out-of-bounds-read
// The character after a backslash may be the terminator.
int main(int argc, char **argv) {
  for (char *at = argv[0]; *at; at++)
    if (*at == '\\') at++;
}
