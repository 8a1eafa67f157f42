using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api.Http;

namespace Gossip.Kubernetes.Security;

/// <summary>
/// The certificates that a node shows: one for each of its addresses, made when a client first reaches it there and again before it
/// ends. Their keys are never written anywhere. Thread-safe.
/// </summary>
/// <param name="names">By which clients call the node, besides the address that they reach.</param>
sealed class ServerCertificates(ApiSecurity security, IReadOnlyList<string> names, TimeProvider clock)
{
    static readonly TimeSpan Life = TimeSpan.FromDays(30), RenewBefore = TimeSpan.FromDays(10);

    /// <summary>Every pod and service has these names for the API.</summary>
    public static readonly IReadOnlyList<string> InCluster = ["localhost", .. RequestGuard.ServiceNames];

    readonly ConcurrentDictionary<(IPAddress Local, IPAddress? Called), Shown> shown = new();

    /// <param name="Options">Shared by all connections to one address, so that clients can resume sessions.</param>
    sealed record Shown(SslServerAuthenticationOptions Options, Authorities By, DateTimeOffset RenewAt);

    /// <summary>The cluster IP of the Service <c>kubernetes</c>, which depends on the cluster's ranges.</summary>
    public Ipv4 ServiceAddress
    {
        get;
        set
        {
            if (field == value) return;
            field = value;
            shown.Clear();
        }
    } = ClusterRanges.Default.Api;

    /// <summary>For the address of another node's machine, the address at which its pods call their API; else null.</summary>
    public Func<IPAddress, IPAddress?> PodApiOf { get; set; } = _ => null;

    /// <param name="local">The address that a client reached.</param>
    /// <param name="remote">The client's. Pods of a stopped node are sent here, and verify the address of that node.</param>
    public SslServerAuthenticationOptions For(IPAddress local, IPAddress? remote = null)
    {
        if (local.IsIPv4MappedToIPv6) local = local.MapToIPv4();
        var called = remote is null ? null : PodApiOf(remote.IsIPv4MappedToIPv6 ? remote.MapToIPv4() : remote);
        var (by, now) = (security.Authorities, clock.GetUtcNow());
        var key = (local, called);
        if (shown.TryGetValue(key, out var known) && ReferenceEquals(known.By, by) && now < known.RenewAt) return known.Options;
        return (shown[key] = new Shown(Make(local, called, by, now), by, now + Life - RenewBefore)).Options;
    }

    SslServerAuthenticationOptions Make(IPAddress local, IPAddress? called, Authorities by, DateTimeOffset now)
    {
        var all = new SubjectAlternativeNameBuilder();
        all.AddIpAddress(local);
        if (called is not null && !called.Equals(local)) all.AddIpAddress(called);
        foreach (var name in InCluster.Concat(names).Append(ServiceAddress.ToString()).Distinct(StringComparer.OrdinalIgnoreCase))
            if (!IPAddress.TryParse(name, out var address)) all.AddDnsName(name);
            else if (!address.Equals(local)) all.AddIpAddress(address);
        var certificate = by.Primary.IssueServer(all, now - Authorities.Skew, now + Life);
        return new SslServerAuthenticationOptions
        {
            ServerCertificateContext = TlsIdentity.CreateForServer(certificate, by.Vouched),
            ApplicationProtocols = [SslApplicationProtocol.Http11],
            // A client may show a certificate. Whose it is, the door finds out, and answers in words what is wrong with it.
            ClientCertificateRequired = true,
            CertificateChainPolicy = by.Policy(),
            RemoteCertificateValidationCallback = (_, _, _, _) => true,
        };
    }
}
