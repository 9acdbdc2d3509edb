// expect: TRUE
void reach_error(void);
void _assert(int holds, const char *file, int line) { if (!holds) reach_error(); }
int main(void) {
  _assert(1, "f.c", 3);
}
