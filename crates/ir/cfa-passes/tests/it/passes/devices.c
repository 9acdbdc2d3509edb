// The load from the device is an input, and the store to it is dropped.
// options: device
int main(void) { *(volatile int *)0x4004 = *(volatile int *)0x4000; }
