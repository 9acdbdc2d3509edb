// expect: UNKNOWN
// run: --64
// output: size of a structure
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
struct __attribute__((packed)) s { char a : 5, b : 5, c : 5; };
int main(void) {
  check(sizeof(struct s) == 2);
}
