using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Ingress.Routing;

/// <summary>Warns once a day of each certificate that expires within a month. Those that Gossip orders renew themselves.</summary>
sealed class CertificateExpiry(Action<string> warn, TimeProvider clock)
{
    static readonly TimeSpan Notice = TimeSpan.FromDays(31), Interval = TimeSpan.FromMinutes(1);

    readonly Dictionary<ObjectName, DateTimeOffset> warnedAt = [];

    /// <param name="look">What the node knows now.</param>
    public async Task RunAsync(Func<(SiteTable Sites, ClusterView? View)> look, SiteCertificates certificates, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        while (await timer.WaitForNextTickAsync(stop))
            if (look() is (var sites, { } view)) Check(sites, view, certificates);
    }

    public void Check(SiteTable sites, ClusterView view, SiteCertificates certificates)
    {
        var now = clock.GetUtcNow();
        foreach (var (secret, at) in warnedAt)
            if (now - at >= TimeSpan.FromDays(1)) warnedAt.Remove(secret);
        foreach (var (host, secret) in sites.Supplied)
        {
            if (certificates.Find(host, sites, view)?.TargetCertificate is not { } certificate) continue;
            var until = new DateTimeOffset(certificate.NotAfter);
            if (until - now <= Notice && warnedAt.TryAdd(secret, now))
                warn($"the certificate of {host} {(until < now ? "expired" : "expires")} at {until:u}: put a new one into {secret}");
        }
    }
}
