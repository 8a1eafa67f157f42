using System.Net;
using System.Net.Sockets;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Kubernetes' IP and CIDR libraries. They take no leading zeros, zones or IPv4-mapped addresses.</summary>
static class Addresses
{
    sealed record Ip(IPAddress Address) : ICelValue
    {
        public CelType Type => CelType.Ip;

        public bool IsV4 => Address.AddressFamily == AddressFamily.InterNetwork;

        public byte[] Bytes => Address.GetAddressBytes();

        public bool IsUnspecified => Bytes.All(one => one == 0);

        public bool IsLoopback => IPAddress.IsLoopback(Address);

        public bool IsLinkLocal => IsV4 ? Bytes is [169, 254, ..] : Address.IsIPv6LinkLocal;

        public bool IsMulticast => IsV4 ? Bytes[0] >> 4 == 0xE : Address.IsIPv6Multicast;

        public Ip Masked(int bits) =>
            new(new IPAddress([.. Bytes.Select((one, at) => (byte)(one & 0xFF00 >> Math.Clamp(bits - 8 * at, 0, 8)))]));
    }

    sealed record Cidr(Ip Ip, int Bits) : ICelValue
    {
        public CelType Type => CelType.Cidr;

        public bool Contains(Ip other) => other.Masked(Bits) == Ip.Masked(Bits);

        public bool Contains(Cidr other) => other.Bits >= Bits && Contains(other.Ip);
    }

    public static void AddTo(Functions table)
    {
        table.Add("ip(string) net.IP", a => ToIp(a[0]));
        table.Add("isIP(string) bool", a => ParseIp(a.Text(0)) is not null);
        table.Add("ip.isCanonical(string) bool", a => ToIp(a[0]).Address.ToString() == a.Text(0));
        table.Add("string(net.IP) string", a => ToIp(a[0]).Address.ToString());
        table.Add("net.IP family() int", a => ToIp(a[0]).IsV4 ? 4L : 6L);
        table.Add("net.IP isUnspecified() bool", a => ToIp(a[0]).IsUnspecified);
        table.Add("net.IP isLoopback() bool", a => ToIp(a[0]).IsLoopback);
        table.Add("net.IP isLinkLocalUnicast() bool", a => ToIp(a[0]).IsLinkLocal);
        table.Add("net.IP isLinkLocalMulticast() bool", a =>
            ToIp(a[0]) is { IsMulticast: true } ip && (ip.IsV4 ? ip.Bytes is [224, 0, 0, _] : (ip.Bytes[1] & 0xF) == 2));
        table.Add("net.IP isGlobalUnicast() bool", a =>
            ToIp(a[0]) is { IsUnspecified: false, IsLoopback: false, IsMulticast: false, IsLinkLocal: false } ip
            && !ip.Address.Equals(IPAddress.Broadcast));
        table.Add("cidr(string) net.CIDR", a => ToCidr(a[0]));
        table.Add("isCIDR(string) bool", a => ParseCidr(a.Text(0)) is not null);
        table.Add("string(net.CIDR) string", a => $"{ToCidr(a[0]).Ip.Address}/{ToCidr(a[0]).Bits}");
        table.Add("net.CIDR ip() net.IP", a => ToCidr(a[0]).Ip);
        table.Add("net.CIDR prefixLength() int", a => (long)ToCidr(a[0]).Bits);
        table.Add("net.CIDR masked() net.CIDR", a => ToCidr(a[0]) with { Ip = ToCidr(a[0]).Ip.Masked(ToCidr(a[0]).Bits) });
        table.Add("net.CIDR containsIP(net.IP) bool", a => ToCidr(a[0]).Contains(ToIp(a[1])));
        table.Add("net.CIDR containsIP(string) bool", a => ToCidr(a[0]).Contains(ToIp(a[1])));
        table.Add("net.CIDR containsCIDR(net.CIDR) bool", a => ToCidr(a[0]).Contains(ToCidr(a[1])));
        table.Add("net.CIDR containsCIDR(string) bool", a => ToCidr(a[0]).Contains(ToCidr(a[1])));
    }

    static Ip ToIp(object value) => value as Ip ?? ParseIp((string)value)
        ?? throw new CelException($"IP Address {Strings.Quote((string)value)} parse error during conversion from string");

    static Cidr ToCidr(object value) => value as Cidr ?? ParseCidr((string)value)
        ?? throw new CelException($"network address {Strings.Quote((string)value)} parse error during conversion from string");

    static Ip? ParseIp(string text)
    {
        if (!text.All(c => char.IsAsciiHexDigit(c) || c is '.' or ':') || !IPAddress.TryParse(text, out var address)) return null;
        var ip = new Ip(address);
        // .NET also reads "1", "1.2" and octal numbers as IPv4.
        return address.IsIPv4MappedToIPv6 || ip.IsV4 && address.ToString() != text ? null : ip;
    }

    static Cidr? ParseCidr(string text)
    {
        if (text.Split('/', 2) is not [var address, var length] || ParseIp(address) is not { } ip) return null;
        return byte.TryParse(length, out var bits) && $"{bits}" == length && bits <= 8 * ip.Bytes.Length ? new(ip, bits) : null;
    }
}
