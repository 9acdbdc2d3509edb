// expect: FALSE
// run: --spec ../unreach-call.prp
void reach_error(void);
int main(void) {
  __CPROVER_assert(0, "ignored");
  reach_error();
}
