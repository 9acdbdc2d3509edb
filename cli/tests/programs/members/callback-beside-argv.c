// expect: TRUE
// run: --64 --preset absint
// `argv`, the text and the table are all second arguments of functions that no direct call enters. Their types tell them apart.
struct log { char text[8]; int length; } log;
static int first(int channel, char *text) { return channel ? text[0] : 0; }
static int (*output)(int, char *) = first;
static int last(int channel, int *table) { return channel ? table[2] : 0; }
static int (*look_up)(int, int *) = last;
int main(int argc, char **argv) {
  output(1, log.text);
  look_up(1, (int *)&log);
  return argc > 2 && argv[2];
}
