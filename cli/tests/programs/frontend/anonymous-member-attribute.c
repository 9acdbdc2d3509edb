// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct s { char c; __attribute__((packed)) struct { int i; }; };
int main(void) {
  check(sizeof(struct s) == 8);
}
