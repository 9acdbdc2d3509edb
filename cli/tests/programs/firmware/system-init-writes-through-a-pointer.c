// expect: UNKNOWN
// run: --target arm-none-eabi
// output: 'SystemInit', which may write to 'is_ready' before that has its value
void reach_error(void);
static int is_ready;
static const struct options { int *flag; } options = {&is_ready};
static void apply(const struct options *it) { *it->flag = 1; }
void SystemInit(void) { apply(&options); }
int main(void) {
  if (!is_ready) reach_error();
}
