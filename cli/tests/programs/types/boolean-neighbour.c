// expect: FALSE
// run: --64 --function pick
struct flags { unsigned char tag; _Bool on; };
int pick(struct flags given) {
  int pair[2] = {0, 1};
  return given.on ? pair[given.tag] : 0;
}
