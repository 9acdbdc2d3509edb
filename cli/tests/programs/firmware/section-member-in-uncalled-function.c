// expect: UNKNOWN
// run: --steplimit 400M
// output: members in functions that are not called
void reach_error(void);
extern const int __start_commands[], __stop_commands[];
void uncalled(void) { static const int member __attribute__((section("commands"), used)) = 2; }
int main(void) {
  for (const int *it = __start_commands; it != __stop_commands; it++)
    if (*it == 2) reach_error();
}
