// expect: FALSE
// output: error[use-after-free]
#include <stdlib.h>
struct session;
void session_close(struct session *session);
__attribute__((malloc(session_close))) struct session *session_open(void);
int main(void) {
  struct session *session = session_open();
  if (!session) return 0;
  session_close(session);
  session_close(session);
}
