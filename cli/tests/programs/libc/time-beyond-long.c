// expect: FALSE
// run: --target arm-none-eabi
typedef long long time_t;
time_t time(time_t *);
void reach_error(void);
int main(void) {
  if (time(0) > 0x7fffffff) reach_error();
}
