// expect: FALSE
// run: --64 --confirm
// output: Confirmed:
extern void reach_error(void);
int isalpha(int);
int main(void) {
  if (isalpha('a') != 1) reach_error();
}
