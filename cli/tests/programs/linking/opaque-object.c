// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
extern struct device device;
struct device *current = &device;
int id(struct device *);
int main(void) {
  check(id(current) == 4);
}
