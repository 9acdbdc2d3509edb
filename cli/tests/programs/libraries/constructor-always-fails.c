// expect: UNKNOWN
// output: the guessed driver never gets to its calls of coder_put
// output: 2 dead
// output: Next: write the driver
// The caller has to link a parent first. The driver leaves it null, so it never sees the overrun.
struct coder { struct parent *parent; int used; char out[4]; };

int coder_init(struct coder *coder) {
  if (coder->parent == 0) return -1;
  coder->used = 0;
  return 0;
}

void coder_put(struct coder *coder, char c) { coder->out[coder->used++] = c; }
