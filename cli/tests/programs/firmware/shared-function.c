// expect: TRUE
// run: --target arm-none-eabi --interrupt tick
void __VERIFIER_assert(int);
static int last;
struct pair { int first, second; };
static struct pair twice(int value) {
  int local[2] = {value, value};
  last = value;
  return (struct pair){local[0], local[1]};
}
void tick(void) { __VERIFIER_assert(twice(2).second == 2); }
int main(void) { __VERIFIER_assert(twice(1).first == 1); }
