// expect: FALSE
// run: --64
void reach_error(void);
void stop(void);
int main(void) {
  stop();
  reach_error();
}
