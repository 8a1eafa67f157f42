using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Ingresses;

/// <summary>
/// Keeps certificates in the Secrets of Ingresses that ask for it. The account is a strong object, so the cluster has one, and every node
/// answers its challenges. Each order is one too: the node that creates it does the work, and nobody orders again while it is there.
/// The API serves neither kind.
/// </summary>
/// <param name="directory">Of the ACME authority.</param>
/// <param name="tell">Hears why a Secret got no certificate.</param>
sealed class CertificateOrders(Uri directory, Func<Request, CancellationToken, Task<Reply>> ask, Action<ObjectName, string> tell)
{
    const string ChallengePath = "/.well-known/acme-challenge/", OrderKind = "AcmeOrder", Mark = "gossip.dev/acme";

    static readonly ObjectName Account = new("AcmeAccount", "", "default");

    /// <summary>Between two looks; also for gossip to tell all nodes of the account and the Ingress.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromSeconds(3);

    /// <summary>An order that failed is tried again after this: Let's Encrypt allows five failures an hour.</summary>
    static readonly TimeSpan OrderStays = TimeSpan.FromMinutes(15), OrderWithin = TimeSpan.FromMinutes(3);

    /// <summary>The answer to an authority's challenge; null for any other request.</summary>
    public static string? Answer(string host, string path, SiteTable sites, ClusterView? view)
    {
        if (!path.StartsWith(ChallengePath, StringComparison.Ordinal) || view is null) return null;
        var token = path[ChallengePath.Length..];
        return Base64Url.IsValid(token) && sites.Ordered.Any(hosts => hosts.Contains(host, StringComparer.OrdinalIgnoreCase))
            && new ClusterIndex(view).Find(Account) is { } account
            ? $"{token}.{ManifestMapper.ToJson(account)["thumbprint"].AsText()}"
            : null;
    }

    /// <param name="look">What the node knows now.</param>
    public async Task RunAsync(Func<(SiteTable Sites, ClusterView? View)> look, SiteCertificates certificates, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Pause);
        while (await timer.WaitForNextTickAsync(stop))
        {
            if (look() is not (var sites, { } view)) continue;
            var cluster = new ClusterIndex(view);
            foreach (var order in cluster.ObjectsOf(OrderKind))
                if (DateTimeOffset.FromUnixTimeMilliseconds(order.CreatedAt.UnixMilliseconds) + OrderStays < DateTimeOffset.UtcNow)
                    await ask(new DeleteObject(order.Name, null) { IfVersion = order.Count }, stop);
            foreach (var hosts in sites.Ordered)
                if (hosts.Any(host => IsDue(certificates.Find(host, sites, view)?.TargetCertificate, host, DateTime.Now)))
                    await TryOrderAsync(hosts.Key, [.. hosts], cluster, stop);
        }
    }

    /// <summary>A certificate is renewed in the last third of its life.</summary>
    /// <param name="now">Local time, as certificates tell theirs.</param>
    internal static bool IsDue(X509Certificate2? certificate, string host, DateTime now) => certificate is null
        || !certificate.MatchesHostname(host) || now > certificate.NotAfter - (certificate.NotAfter - certificate.NotBefore) / 3;

    async Task TryOrderAsync(ObjectName secret, string[] hosts, ClusterIndex cluster, CancellationToken stop)
    {
        var order = new ObjectName(OrderKind, secret.Namespace, $"{StableHash.Of($"{secret.Name} {string.Join(' ', hosts)}"):x16}");
        if (cluster.Find(order) is not null) return;
        if (await ask(StrongObjects.Create(order), stop) is Refused refused)
        {
            if (refused.Because != RefusedBecause.AlreadyExists) tell(secret, refused.Message);
            return;
        }
        using var patience = CancellationTokenSource.CreateLinkedTokenSource(stop);
        patience.CancelAfter(OrderWithin);
        try
        {
            if (await OrderAsync(secret, hosts, cluster.Find(secret), patience.Token) is { } why) tell(secret, why);
        }
        catch (Exception failed) when (!stop.IsCancellationRequested) // whatever an authority answers, the next order is tried
        {
            tell(secret, failed.GetBaseException().Message);
        }
    }

    /// <returns>Why not; null when the Secret has the certificate.</returns>
    async Task<string?> OrderAsync(ObjectName secret, string[] hosts, ObjectView? held, CancellationToken ct)
    {
        if (held is not null && ManifestMapper.ToJson(held).Below("metadata", "annotations", Mark) is null)
            return "this Secret was not created by Gossip: delete it, or name another in the Ingress";
        using ECDsa account = ECDsa.Create(ECCurve.NamedCurves.nistP256), key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var fresh = new JsonObject { ["key"] = account.ExportPkcs8PrivateKeyPem(), ["thumbprint"] = AcmeClient.ThumbprintOf(account) };
        await ask(StrongObjects.Create(Account, fresh), ct); // refused when there is one
        if (await ask(new ReadObject(Account), ct) is not ObjectStored { Object: var stored }) return "too few voters respond";
        account.ImportFromPem(ManifestMapper.ToJson(stored)["key"].AsText());
        await Task.Delay(Pause, ct);

        using var http = new HttpClient { MaxResponseContentBufferSize = 1 << 18, DefaultRequestHeaders = { { "User-Agent", "gossip" } } };
        var chain = await new AcmeClient(http, directory, account).OrderAsync(hosts, key, ct);
        var document = held is not null ? ManifestMapper.ToJson(held) : new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [Mark] = directory.ToString() } },
            ["type"] = "kubernetes.io/tls",
        };
        document["stringData"] = new JsonObject { ["tls.crt"] = chain, ["tls.key"] = key.ExportPkcs8PrivateKeyPem() };
        var fields = ManifestMapper.ToFields(document, SecretKind.Instance);
        Request write = held is null ? new CreateObject(secret, "v1", fields) : new ReplaceObject(secret, held.Version, fields);
        return (await ask(write, ct) as Refused)?.Message;
    }
}
