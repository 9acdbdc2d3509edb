// expect: UNKNOWN
// run: --verbose --no-test-cases
// output: call of 'argp_parse'
// output: proved [out-of-bounds-read] `table[own]`
// no-output: proved [out-of-bounds-read] `table[key]`
// no-output: unreachable [
#include <argp.h>
static int table[4], own = 1;
static error_t parse(int key, char *argument, struct argp_state *state) { return table[key]; }
static struct argp parser = {0, parse};
int main(int argc, char **argv) {
  parse(0, 0, 0);
  argp_parse(&parser, argc, argv, 0, 0, 0);
  return table[own];
}
