# SPDX-License-Identifier: Apache-2.0
"""Prints the sample of lrzsz: what a sender transmits to copy one short file with ZMODEM."""
import binascii
import sys

ZFILE, ZFIN, ZDATA, ZEOF = 4, 8, 10, 11
ZDLE, END_OF_FRAME, WAIT_FOR_ANSWER = b"\x18", b"h", b"k"
TEXT = b"Hello"


def checksum(data):
    return binascii.crc_hqx(data, 0).to_bytes(2, "big")


def header(kind, position=0):
    fields = bytes([kind]) + position.to_bytes(4, "little")
    return b"**" + ZDLE + b"B" + binascii.hexlify(fields + checksum(fields)) + b"\r\n"


def packet(data, end):
    """The caller chooses data in which no byte needs an escape sequence."""
    return data + ZDLE + end + checksum(data + end)


sys.stdout.buffer.write(
    header(ZFILE) + packet(b"hello.txt\0%d\0" % len(TEXT), WAIT_FOR_ANSWER)
    + header(ZDATA) + packet(TEXT, END_OF_FRAME)
    + header(ZEOF, len(TEXT)) + header(ZFIN) + b"OO")
