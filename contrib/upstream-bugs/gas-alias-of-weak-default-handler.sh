#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# A start-up file for a Cortex-M makes its handlers aliases of a weak Default_Handler, and C overrides
# that. With GNU binutils 2.40, the vector table keeps pointing to the code in assembly. Whether the C
# function runs then depends on how that code spells its endless loop: `b Default_Handler` is
# relocated to the C function, and `b .` is not.
# Seen: "by name: 2002 -> Default_Handler" and "by dot: 2002 -> UART_IRQHandler".
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get -qq -o APT::Sandbox::User="$(id -un)" download 'binutils-arm-none-eabi=2.40-2+18+b1'
dpkg -x ./*.deb root
tool() { "root/usr/bin/arm-none-eabi-$1" "${@:2}"; }
header='.syntax unified; .cpu cortex-m3; .thumb; .text'
echo "$header; .global Default_Handler; .thumb_func; Default_Handler: bx lr" | tool as -o program.o
# Prints the address in the vector, without the Thumb bit, and where the code there branches to.
probe() {
  tool as -o startup.o <<ASSEMBLY
$header
.global _start; .thumb_func; _start: bx lr
.weak Default_Handler; .thumb_func; Default_Handler: b.w $1
.weak UART_IRQHandler; .thumb_set UART_IRQHandler, Default_Handler
.section .isr_vector, "a"; .word UART_IRQHandler
ASSEMBLY
  tool ld -Ttext=0x2000 startup.o program.o -o image.elf
  tool objcopy -O binary -j .isr_vector image.elf vector.bin
  local address
  address=$(printf %x $(($(od -An -tu4 vector.bin) - 1)))
  echo "$address -> $(tool objdump -d image.elf | sed -n "s/^ *$address:.*<\(.*\)>/\1/p")"
}
by_name=$(probe Default_Handler)
by_dot=$(probe .)
echo "by name: $by_name"
echo "by dot: $by_dot"
[ "$by_name" = "2002 -> Default_Handler" ] && [ "$by_dot" = "2002 -> UART_IRQHandler" ]
