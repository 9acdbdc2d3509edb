// expect: TRUE
// run: --target arm-none-eabi --device-memory 0xe000e000+0x1000 --steplimit 400M
void reach_error(void);
#define RELOAD (*(volatile unsigned *)0xe000e014)
int main(void) {
  RELOAD = 7999;
  if (RELOAD != 7999) reach_error();
}
