// expect: TRUE
#include <assert.h>
static struct s { int __sptr;; int b };
unsigned typedef count;
extern zero(void);
char *skip(s, n) char *s; { return s + n; }
union u { count n; char c; };
int main(void) <%
  count a<:2:> = <%1, 2%>;
  assert(((int){1} += 2) == 3 && *skip("ab", 1) == 'b' && ((union u)a[1]).c == 2 + zero());
%>
int zero(void) { return 0; }
