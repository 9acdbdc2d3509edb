// expect: TRUE
// run: --64 --preset absint
// `argv` and the text are both second arguments of functions that no direct call enters. Their types tell them apart.
struct log { char text[8]; int length; } log;
static int first(int channel, char *text) { return channel ? text[0] : 0; }
static int (*output)(int, char *) = first;
int main(int argc, char **argv) {
  output(1, log.text);
  return argc > 2 && argv[2];
}
