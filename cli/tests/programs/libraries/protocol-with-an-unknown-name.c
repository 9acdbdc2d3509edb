// expect: ERROR
// output: 'lamp_of' is not a public function
#include <cpa.h>
cpa_protocol(; lamp_of;)
void lamp_off(void) {}
