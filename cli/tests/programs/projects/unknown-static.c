// expect: ERROR
// output: unknown-static.c:4:
// output: denotes no static function
int main(void) { __CPROVER_file_local_a_c_f(); }
