// expect: UNKNOWN
// run: -DFAILS=__start_weights[0]!=1 --steplimit 400M
// output: the order of the objects
void reach_error(void);
static const int light __attribute__((section("weights"), used)) = 1;
static const int heavy __attribute__((section("weights"), used)) = 2;
extern const int __start_weights[], __stop_weights[];
int main(void) {
  int sum = 0;
  for (const int *entry = __start_weights; entry != __stop_weights; entry++) sum += *entry;
  if (FAILS) reach_error();
}
