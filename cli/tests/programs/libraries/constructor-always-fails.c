// expect: UNKNOWN
// output: the guessed driver never gets to its calls of coder_put
// output: 2 dead
// output: Next: write the driver
// The caller has to choose a width first. The driver leaves it 0, so it never sees the overrun.
struct coder { int width, used; char out[4]; };

int coder_init(struct coder *coder) {
  if (coder->width == 0) return -1;
  coder->used = 0;
  return 0;
}

void coder_put(struct coder *coder, char c) { coder->out[coder->used++] = c; }
