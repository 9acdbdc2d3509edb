// expect: UNKNOWN
// run: --verbose
// output: may call 'work'
// output: unknown [unknown-pointer] `*target`
struct task { void (*run)(void *); void *argument; };
void submit(struct task *);
static void work(void *argument) {
  int *target = argument;
  *target = 1;
}
int main(void) {
  int own;
  struct task task = {work, 0};
  work(&own);
  submit(&task);
}
