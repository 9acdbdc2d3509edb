// SPDX-License-Identifier: Apache-2.0
//! The loopback interface, as `getifaddrs`, `ioctl` and netlink describe it.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use cfa_vm::Address;
use libc::{AF_INET, AF_INET6, ENODEV};
use test_case::Endpoint;

use super::Kernel;
use super::channels::Packet;
use super::names::octets;
use super::sockets::{SocketId, family_of};
use crate::call::{Call, Outcome, error, unsupported};
use crate::library::{Definition, function};

pub(super) const LOOPBACK_INDEX: i32 = 1;
const NAME: &[u8] = b"lo";
const FLAGS: i32 = libc::IFF_UP | libc::IFF_LOOPBACK | libc::IFF_RUNNING | libc::IFF_LOWER_UP;
const MAX_TRANSMISSION: i32 = 65_536;
/// The addresses with their masks.
const ADDRESSES: [[IpAddr; 2]; 2] = [
    [IpAddr::V4(Ipv4Addr::LOCALHOST), IpAddr::V4(Ipv4Addr::new(255, 0, 0, 0))],
    [IpAddr::V6(Ipv6Addr::LOCALHOST), IpAddr::V6(Ipv6Addr::from_bits(u128::MAX))],
];
/// The sizes of `struct ifaddrs`, and of the room for each of the three things that it points to.
const ENTRY_SIZE: u64 = 56;
const FIELD_SIZE: u64 = 32;
/// The sizes of `struct ifreq`, of the name at its start, and of `struct nlmsghdr`.
const REQUEST_SIZE: u64 = 40;
const NAME_SIZE: u64 = 16;
const HEADER_SIZE: usize = 16;

pub(super) const FUNCTIONS: &[Definition] = &[
    function("if_nametoindex", |call| {
        if call.string_argument(0)? == NAME { Ok(LOOPBACK_INDEX as u64) } else { error(ENODEV) }
    })
    .null_on_error(),
    function("if_indextoname", |call| match call.int(0) {
        LOOPBACK_INDEX => {
            Ok(call.write_string(call.argument(1), NAME).map(|()| call.argument(1))?)
        }
        _ => error(libc::ENXIO),
    })
    .null_on_error(),
    function("getifaddrs", getifaddrs),
    function("freeifaddrs", |call| call.free(call.argument(0)).map(|()| 0)),
];

fn encode(address: IpAddr) -> Vec<u8> {
    Endpoint::Internet((address, 0).into()).encode()
}

fn getifaddrs(call: &mut Call<'_>) -> Outcome {
    let size = ENTRY_SIZE + 3 * FIELD_SIZE;
    let (mut link, mut entry) = (call.argument(0), call.allocate(size * ADDRESSES.len() as u64)?);
    for [own, own_mask] in ADDRESSES {
        let [name, address, mask] =
            [0, 1, 2].map(|position| entry + ENTRY_SIZE + position * FIELD_SIZE);
        let destination = if own.is_ipv4() { address } else { 0 };
        call.store_words(entry, &[0, name, FLAGS as u64, address, mask, destination, 0])?;
        call.write_string(name, NAME)?;
        call.machine.memory.write(address, &encode(own))?;
        call.machine.memory.write(mask, &encode(own_mask))?;
        call.store(link, 8, entry)?;
        (link, entry) = (entry, entry + size);
    }
    Ok(0)
}

impl Call<'_> {
    /// Implements a `request` of `ioctl` on a socket.
    pub(crate) fn control_interface(&mut self, request: u64, address: Address) -> Outcome {
        let [own, mask] = ADDRESSES[0];
        let answer = match request {
            libc::SIOCGIFCONF => {
                let entry = self.load(address + 8, 8)?;
                let fits = entry == 0 || self.load(address, 4)? >= REQUEST_SIZE;
                if fits && entry != 0 {
                    self.machine.memory.fill(entry, 0, REQUEST_SIZE)?;
                    self.write_string(entry, NAME)?;
                    self.machine.memory.write(entry + NAME_SIZE, &encode(own))?;
                }
                return Ok(self
                    .store(address, 4, if fits { REQUEST_SIZE } else { 0 })
                    .map(|()| 0)?);
            }
            libc::SIOCGIFNAME if self.load(address + NAME_SIZE, 4)? as i32 != LOOPBACK_INDEX => {
                return error(ENODEV);
            }
            libc::SIOCGIFNAME => return Ok(self.write_string(address, NAME).map(|()| 0)?),
            libc::SIOCGIFINDEX => LOOPBACK_INDEX.to_le_bytes().into(),
            libc::SIOCGIFFLAGS => (FLAGS as u16).to_le_bytes().into(),
            libc::SIOCGIFMTU => MAX_TRANSMISSION.to_le_bytes().into(),
            libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR => encode(own),
            libc::SIOCGIFNETMASK => encode(mask),
            libc::SIOCGIFBRDADDR => encode(Ipv4Addr::UNSPECIFIED.into()),
            libc::SIOCGIFHWADDR => u64::from(libc::ARPHRD_LOOPBACK).to_le_bytes().into(),
            libc::TCGETS | libc::TIOCGWINSZ => return error(libc::ENOTTY),
            _ => return unsupported("this request to a socket"),
        };
        if self.bounded_string(address, NAME_SIZE)? != NAME {
            return error(ENODEV);
        }
        Ok(self.machine.memory.write(address + NAME_SIZE, &answer).map(|()| 0)?)
    }
}

/// A `struct rtattr` with its data.
fn attribute(kind: u16, data: &[u8]) -> Vec<u8> {
    let mut bytes = [&(4 + data.len() as u16).to_le_bytes(), &kind.to_le_bytes(), data].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

/// A `struct ifaddrmsg` with its attributes.
fn describe_address([address, mask]: [IpAddr; 2]) -> Vec<u8> {
    let prefix = octets(mask).iter().map(|byte| byte.count_ones() as u8).sum();
    let mut body =
        vec![family_of(address) as u8, prefix, libc::IFA_F_PERMANENT as u8, libc::RT_SCOPE_HOST];
    body.extend(LOOPBACK_INDEX.to_le_bytes());
    body.extend(attribute(libc::IFA_ADDRESS, &octets(address)));
    if address.is_ipv4() {
        body.extend(attribute(libc::IFA_LOCAL, &octets(address)));
        body.extend(attribute(libc::IFA_LABEL, &[NAME, &[0]].concat()));
    }
    // The address is valid for ever.
    body.extend(attribute(libc::IFA_CACHEINFO, &[[u8::MAX; 8], [0; 8]].concat()));
    body
}

/// A `struct ifinfomsg` with its attributes.
fn describe_link() -> Vec<u8> {
    let mut body = [i32::from(libc::ARPHRD_LOOPBACK) << 16, LOOPBACK_INDEX, FLAGS, 0]
        .map(i32::to_le_bytes)
        .concat();
    body.extend(attribute(libc::IFLA_IFNAME, &[NAME, &[0]].concat()));
    body.extend(attribute(libc::IFLA_MTU, &MAX_TRANSMISSION.to_le_bytes()));
    body.extend(attribute(libc::IFLA_ADDRESS, &[0; 6]));
    body
}

impl Kernel {
    /// Answers a `request` for the list of links, of addresses or of neighbours.
    pub(super) fn answer_netlink(&mut self, id: SocketId, request: &[u8]) -> Outcome<()> {
        let half_word = |offset: usize| u16::from_le_bytes([request[offset], request[offset + 1]]);
        let is_dump = request.len() > HEADER_SIZE && half_word(6) & libc::NLM_F_DUMP as u16 != 0;
        let mut answers = match is_dump.then(|| (half_word(4), i32::from(request[HEADER_SIZE]))) {
            Some((libc::RTM_GETLINK, _)) => vec![(libc::RTM_NEWLINK, describe_link())],
            Some((libc::RTM_GETADDR, family)) => {
                let wanted = ADDRESSES.into_iter().filter(|it| {
                    ![AF_INET, AF_INET6].contains(&family) || family_of(it[0]) == family
                });
                wanted.map(|it| (libc::RTM_NEWADDR, describe_address(it))).collect()
            }
            Some((libc::RTM_GETNEIGH, _)) => Vec::new(),
            _ => return unsupported("this request of netlink"),
        };
        answers.push((libc::NLMSG_DONE as u16, vec![0; 4]));
        let (queue, name) = (self.socket(id).incoming, self.socket(id).name().encode());
        let (sequence, port) = (&request[8..12], &name[4..8]);
        for (kind, body) in answers {
            let head =
                [(HEADER_SIZE + body.len()) as i32, i32::from(kind) | libc::NLM_F_MULTI << 16]
                    .map(i32::to_le_bytes);
            let packet = Packet { sender: Some(Endpoint::Netlink(0)), ..Packet::default() };
            self.push(queue, &[head.as_flattened(), sequence, port, &body].concat(), packet);
        }
        Ok(())
    }
}
