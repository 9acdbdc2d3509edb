// SPDX-License-Identifier: Apache-2.0
//! What is read from a description in CMSIS-SVD.

use crate::svd::{Device, parse};

/// Parses an SVD file with two timers. The only register of each timer has two 4-bit fields:
/// `FLAGS`, whose `<access>` is `access`, and the read-write field `MODE`.
fn device(access: &str) -> Device {
    let field = |name, offset, access| {
        format!(
            "<field><name>{name}</name><bitOffset>{offset}</bitOffset><bitWidth>4</bitWidth><access>{access}</access></field>"
        )
    };
    let fields = field("FLAGS", 0, access) + &field("MODE", 4, "read-write");
    let text = format!(
        "<device><name>D</name><size>32</size><resetValue>0</resetValue><peripherals>
         <peripheral><name>TIM1</name><baseAddress>0x40000000</baseAddress>
           <interrupt><name>TIM1</name><value>7</value></interrupt>
           <registers><register><name>CR</name><addressOffset>4</addressOffset><fields>{fields}</fields></register></registers>
         </peripheral>
         <peripheral derivedFrom=\"TIM1\"><name>TIM2</name><baseAddress>0x40000400</baseAddress></peripheral>
         </peripherals></device>"
    );
    parse(&text).unwrap()
}

#[test]
fn a_derived_peripheral_has_registers_of_its_own() {
    let device = device("read-write");
    let registers = device.registers.iter().map(|it| (it.name.as_deref(), it.address, it.writable));
    assert_eq!(
        Vec::from_iter(registers),
        [(Some("TIM1.CR"), 0x4000_0004, 0xff), (Some("TIM2.CR"), 0x4000_0404, 0xff)]
    );
    assert!(device.handlers.iter().any(|handler| handler.name == "TIM1_IRQHandler"));
}

/// The SVD file that ch32fun ships for the CH32V003 has a field with a non-standard kind of access,
/// for which svd-parser rejects the whole file.
#[test]
fn nothing_is_expected_of_a_field_whose_access_is_not_standard() {
    assert_eq!(device("read/clear").registers[0].writable, 0xf0);
}

#[test]
fn a_file_of_another_kind_is_an_error() {
    assert!(parse("<html></html>").is_err());
    assert!(crate::image::parse(b":020000040800F2").is_err());
}
