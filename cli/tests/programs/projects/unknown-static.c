// expect: UNKNOWN
// output: call of '__CPROVER_file_local_a_c_f', which has no body
void reach_error(void);
int main(void) { if (__CPROVER_file_local_a_c_f()) reach_error(); }
