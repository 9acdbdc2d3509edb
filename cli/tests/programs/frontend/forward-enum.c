// expect: TRUE
// run: --64
void reach_error(void);
static void check(int holds) { if (!holds) reach_error(); }
typedef enum status status;
enum status { FAILED = -1 };
int main(void) {
  status s = FAILED;
  check(s < 0);
}
