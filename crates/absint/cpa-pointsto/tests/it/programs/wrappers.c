// Each call of a wrapper has its own objects, and a release concerns only its targets.
static void *allocate(size_t size) { void *p = malloc(size); if (!p) exit(1); return p; }
static void dispose(void *p) { if (p) free(p); }
struct context { int mode; char *text; } *context;
int counts[4];
int main(void) {
  context = allocate(sizeof *context);
  char *text = allocate(3);
  while (nondet_int()) {
    context->mode = nondet_int() & 3;
    dispose(allocate(100));
    counts[context->mode] = text[2];
  }
  if (nondet_int()) return text[3]; // ALARM
  dispose(text);
  context->mode = 0;
  return text[0]; // ALARM
}
