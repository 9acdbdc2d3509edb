// expect: FALSE
// run: --64 --preset bmc-la
// run: --64 --preset value-la
extern void reach_error(void);
int main(void) {
  int i = 0;
  while (i < 30) { switch (({ if (i == 20) break; i; })) { default: i++; } }
  if (i == 20) reach_error();
}
