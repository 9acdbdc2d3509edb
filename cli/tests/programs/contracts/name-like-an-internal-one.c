// expect: FALSE
// run: --enforce-contract record
// output: outside-frame
int hits__cpa_total;

void record(void) __CPROVER_assigns() {
  hits__cpa_total = 1;
}

int main(void) {
  record();
  return 0;
}
