// A function that fills a member array and a longer buffer does not overwrite the member after that array.
struct state { char title[16]; int kind; } state;
char line[64];
int table[2];
static void fill(char *text, int size) {
  if (nondet_int()) table[0] = 1;
  if (nondet_int()) table[1] = 1;
  if (nondet_int()) table[0] = 2;
  if (nondet_int()) table[1] = 2;
  for (int i = 0; i < size; i++) text[i] = 9;
}
int main(void) {
  fill(line, sizeof line);
  fill(state.title, sizeof state.title);
  return table[state.kind];
}
