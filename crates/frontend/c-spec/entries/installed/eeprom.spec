# SPDX-License-Identifier: Apache-2.0
# <avr/eeprom.h> of avr-libc. The EEPROM has addresses of its own, so an access there changes no object.
# It is checked against the object that `EEMEM` declares; with any other address, the call is unchecked.

_(): keeps errno

eeprom_read_byte, eeprom_read_word, eeprom_read_dword, eeprom_read_float(address): may read *address?;
    when address == 0 { unchecked "an address in the EEPROM" }
eeprom_write_byte, eeprom_write_word, eeprom_write_dword, eeprom_write_float,
    eeprom_update_byte, eeprom_update_word, eeprom_update_dword, eeprom_update_float(address, value): may read *address?;
    when address == 0 { unchecked "an address in the EEPROM" }
eeprom_read_block(to, from, size): writes to[size]?; may read from?[size];
    when from == 0 { unchecked "an address in the EEPROM" }
eeprom_write_block, eeprom_update_block(from, to, size): reads from[size]?; may read to?[size];
    when to == 0 { unchecked "an address in the EEPROM" }
