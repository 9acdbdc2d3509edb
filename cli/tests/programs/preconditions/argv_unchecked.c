// expect: FALSE
// run: --stop-on-fail
int main(int argc, char **argv) {
  return argv[1][0];
}
