# SPDX-License-Identifier: Apache-2.0
# <sys/socket.h>, <arpa/inet.h>, <netdb.h>, <net/if.h>, <ifaddrs.h> and <endian.h>. AF_INET is 2.

struct addrinfo: inspects ai_flags, ai_family, ai_socktype, ai_protocol
struct hostent: h_name static string; h_aliases static strings
struct netent: n_name static string; n_aliases static strings
struct protoent: p_name static string; p_aliases static strings
struct servent: s_name static string; s_aliases static strings; s_proto static string

# Sockets
socket(domain, type, protocol): returns -1..; changes descriptors
socketpair(domain, type, protocol, ends): writes ends[2]; returns -1..0; changes descriptors
bind, connect(socket, address, length): reads address[length bytes]?; returns -1..0;
    changes descriptors; inspects socket address of address
listen, shutdown(socket, argument): returns -1..0; changes descriptors
accept(socket, address, length): returns -1..; changes descriptors;
    when address != 0 { updates *length; may write address[*length bytes] }
accept4(socket, address, length, flags): returns -1..; changes descriptors;
    when address != 0 { updates *length; may write address[*length bytes] }
getsockname, getpeername(socket, address, length): updates *length;
    may write address[*length bytes]?; returns -1..0
getsockopt(socket, level, name, value, length): updates *length; may write value[*length]?;
    returns -1..0
setsockopt(socket, level, name, value, length): reads value[length]?; returns -1..0
sockatmark(socket): returns -1..1

# With MSG_TRUNC, which is 32, the result is the length of the whole datagram. TCP discards the
# bytes, and needs no buffer.
recv(socket, buffer, size, flags):
    when (flags & 32) == 0 { writes buffer[size]?; returns -1..size };
    otherwise { writes buffer?[size]?; returns -1.. }
recvfrom(socket, buffer, size, flags, address, length):
    when address != 0 {
        writes buffer[size]?; updates *length; may write address[*length bytes]; returns -1.. };
    when (flags & 32) == 0 { writes buffer[size]?; returns -1..size };
    otherwise { writes buffer?[size]?; returns -1.. }
recvmsg(socket, message, flags): reads *message; reads message->msg_iov[message->msg_iovlen]?;
    writes each message->msg_iov[message->msg_iovlen].iov_base[.iov_len];
    may write message->msg_name?[message->msg_namelen];
    writes message->msg_control?[message->msg_controllen]; stores any in message->msg_namelen;
    stores any in message->msg_controllen; stores any in message->msg_flags; returns -1..;
    changes descriptors; inspects msg_name, msg_iov, msg_iovlen, msg_controllen of message;
    inspects msg_namelen of message if message->msg_name != 0;
    inspects msg_control of message if message->msg_controllen != 0
send(socket, buffer, size, flags): reads buffer[size]?; returns -1..size
sendto(socket, buffer, size, flags, address, length): reads buffer[size]?;
    reads address?[length bytes]; returns -1..size; inspects socket address of address
sendmsg(socket, message, flags): reads *message; reads message->msg_iov[message->msg_iovlen]?;
    reads each message->msg_iov[message->msg_iovlen].iov_base[.iov_len];
    reads message->msg_name?[message->msg_namelen]?;
    reads message->msg_control[message->msg_controllen]?; returns -1..;
    inspects msg_name, msg_iov, msg_iovlen, msg_controllen of message;
    inspects msg_namelen of message if message->msg_name != 0;
    inspects msg_control of message if message->msg_controllen != 0;
    inspects socket address of message->msg_name
sendmmsg(socket, messages, count, flags): unsupported "a vector of messages"
recvmmsg(socket, messages, count, flags, timeout): unsupported "a vector of messages"
__cmsg_nxthdr(message, header): reads *message; reads *header;
    may read message->msg_control[message->msg_controllen];
    returns null or into message->msg_control; keeps errno;
    inspects msg_control, msg_controllen of message; inspects cmsg_len of header;
    inspects nothing of message->msg_control

# Byte order and addresses
htonl, htons, ntohl, ntohs, be16toh, be32toh, be64toh, htobe16, htobe32, htobe64, htole16, htole32,
    htole64, le16toh, le32toh, le64toh(value): keeps errno
inet_addr, inet_network(text): reads string text
inet_aton(text, address): reads string text; writes *address?
inet_ntoa(address): returns static string[15]
inet_lnaof, inet_netof(address): keeps errno
inet_makeaddr(network, host): keeps errno
inet_pton(family, text, address): reads string text; returns -1..1;
    when family == 2 { writes address[4] }; otherwise { may write address[16] }
inet_ntop(family, address, text, size): may write text[size]; returns null or text;
    when family == 2 { reads address[4] }; otherwise { may read address[16] }

# Names
getaddrinfo(host, service, hints, list): reads string host?; reads string service?; reads *hints?;
    stores new object in *list if result == 0
freeaddrinfo(list): frees list?
getnameinfo(address, length, host, host_size, service, service_size, flags):
    reads address[length bytes]; writes string host?[host_size] if result == 0 && host_size > 0;
    writes string service?[service_size] if result == 0 && service_size > 0;
    inspects socket address of address
getaddrinfo_a(mode, requests, count, event): calls concurrently event->_function?(any);
    unsupported "an asynchronous request"
gai_strerror, hstrerror(error): returns static string
herror(prefix): reads string prefix?
__h_errno_location(): unsupported "the variable h_errno, which the resolver changes"
getprotobyname(name): reads string name; returns null or static object; lends protocols;
    invalidates protocols
getnetbyname(name): reads string name; returns null or static object; lends networks;
    invalidates networks
gethostbyname(name): reads string name; returns null or static object; lends hosts;
    invalidates hosts
gethostbyname2(name, family): reads string name; returns null or static object; lends hosts;
    invalidates hosts
gethostbyaddr(address, length, family): reads address[length]; returns null or static object;
    lends hosts; invalidates hosts
gethostbyname_r(name, entry, buffer, size, found, error): reads string name; writes *entry if 0;
    writes buffer[size]; keeps buffer; stores null or entry in *found; writes *error
gethostbyname2_r(name, family, entry, buffer, size, found, error): reads string name;
    writes *entry if 0; writes buffer[size]; keeps buffer; stores null or entry in *found;
    writes *error
gethostbyaddr_r(address, length, family, entry, buffer, size, found, error): reads address[length];
    writes *entry if 0; writes buffer[size]; keeps buffer; stores null or entry in *found;
    writes *error
getnetbyaddr(network, family): returns null or static object; lends networks; invalidates networks
getprotobynumber(number): returns null or static object; lends protocols; invalidates protocols
getservbyname(name, protocol): reads string name; reads string protocol?;
    returns null or static object; lends services; invalidates services
getservbyport(port, protocol): reads string protocol?; returns null or static object;
    lends services; invalidates services
getservent(): returns null or static object; changes descriptors; lends services;
    invalidates services
getprotoent(): returns null or static object; changes descriptors; lends protocols;
    invalidates protocols
getnetent(): returns null or static object; changes descriptors; lends networks;
    invalidates networks
gethostent(): returns null or static object; changes descriptors; lends hosts; invalidates hosts
setservent(stay_open): changes descriptors; invalidates services
setprotoent(stay_open): changes descriptors; invalidates protocols
setnetent(stay_open): changes descriptors; invalidates networks
sethostent(stay_open): changes descriptors; invalidates hosts
endservent(): changes descriptors; invalidates services
endprotoent(): changes descriptors; invalidates protocols
endnetent(): changes descriptors; invalidates networks
endhostent(): changes descriptors; invalidates hosts

# Interfaces. IF_NAMESIZE is 16.
if_nametoindex(name): reads string name
if_indextoname(index, name): writes string name[16]; returns null or name
if_nameindex(): returns any
if_freenameindex(list): may write *list; unchecked "the names of an earlier call"
getifaddrs(list): stores null or new object in *list if result == 0; returns -1..0
freeifaddrs(list): frees list?
