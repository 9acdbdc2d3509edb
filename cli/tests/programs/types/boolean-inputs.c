// expect: TRUE
// run: --64 --function pick
struct flags { char tag; _Bool on; };
extern _Bool verbose, seen[3], pointed;
extern struct flags global;
void fill(_Bool *);
int pick(_Bool second, struct flags given) {
  int pair[2] = {0, 1};
  _Bool filled[3], *p = &pointed;
  fill(filled);
  return pair[second] + pair[given.on] + pair[verbose] + pair[seen[2]] + pair[*p] +
         pair[global.on] + pair[filled[2]];
}
