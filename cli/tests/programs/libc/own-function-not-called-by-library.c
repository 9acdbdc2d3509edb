// expect: TRUE
// run: --64
void reach_error(void);
int atoi(const char *);
int isspace(int c) { return 0; }
int main(void) {
  if (atoi(" 7") != 7) reach_error();
}
