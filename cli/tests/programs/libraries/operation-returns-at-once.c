// expect: UNKNOWN
// output: % of the library's code, in gate_put
// output: 3 dead
// The caller has to open the gate, which no function does.
struct gate { int is_open, used; char out[4]; };

void gate_init(struct gate *gate) { gate->is_open = gate->used = 0; }

void gate_put(struct gate *gate, char c) {
  if (!gate->is_open) return;
  gate->out[gate->used++] = '<';
  gate->out[gate->used++] = c;
  gate->out[gate->used++] = '>';
}
