using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Acme;

/// <summary>
/// Keeps certificates in the Secrets of Ingresses that ask for it. The account is a strong object, so the cluster has one, and every node
/// answers its challenges. The node that advances an <see cref="AcmeAttempt"/> makes the order. The API serves neither kind.
/// </summary>
/// <param name="directory">Of the ACME authority.</param>
/// <param name="tell">Hears why a Secret got no certificate.</param>
sealed class CertificateOrders(
    Uri directory, Func<Request, CancellationToken, Task<Reply>> ask, Action<ObjectName, string> tell, TimeProvider clock)
{
    const string ChallengePath = "/.well-known/acme-challenge/";

    /// <summary>On a Secret: the directory that its certificate came from, and when.</summary>
    const string Mark = "gossip.dev/acme", IssuedMark = "gossip.dev/acme-issued";

    /// <summary>The locks of orders that release 0.1.0 has left in the data. They are deleted.</summary>
    const string OldOrderKind = "AcmeOrder";

    static readonly ObjectName Account = new("AcmeAccount", "", "default");

    static readonly TimeSpan OrderWithin = TimeSpan.FromMinutes(3);

    readonly DateTimeOffset startedAt = clock.GetUtcNow();
    readonly Dictionary<ObjectName, string> reported = [];

    /// <summary>Between two looks; also for gossip to tell all nodes of the account and the Ingress.</summary>
    public TimeSpan Pause { get; init; } = TimeSpan.FromSeconds(3);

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
        while (await timer.WaitForNextTickAsync(stop)) await OrderDueAsync(look, certificates, stop);
    }

    /// <summary>One look at all Secrets.</summary>
    public async Task OrderDueAsync(Func<(SiteTable Sites, ClusterView? View)> look, SiteCertificates certificates, CancellationToken stop)
    {
        if (look() is not (var wanted, { } first)) return;
        await DeleteStaleAsync(new ClusterIndex(first), stop);
        foreach (var secret in wanted.Ordered.Select(hosts => hosts.Key).ToArray())
        {
            // Each order takes a while, and other nodes work down the same list.
            if (look() is not (var sites, { } view) || sites.HostsOf(secret) is not [_, ..] hosts) continue;
            var (cluster, now) = (new ClusterIndex(view), clock.GetUtcNow());
            var held = cluster.Find(secret);
            if (!hosts.Any(host => IsDue(certificates.Find(host, sites, view)?.TargetCertificate, host, now.LocalDateTime))
                && !IsOfFormerAuthority(held)) continue;
            var attempt = NameOf(AcmeAttempt.Kind, secret, hosts, $" {directory} {sites.RetryOf(secret)}");
            if (held is not null && AnnotationOf(held, Mark) is "")
                ReportOnce(secret, "this Secret was not created by Gossip: delete it, or name another in the Ingress");
            else await TryOrderAsync(secret, hosts, attempt, cluster, stop);
        }
    }

    /// <summary>A certificate is renewed in the last third of its life.</summary>
    /// <param name="now">Local time, as certificates tell theirs.</param>
    internal static bool IsDue(X509Certificate2? certificate, string host, DateTime now) => certificate is null
        || !certificate.MatchesHostname(host) || now > certificate.NotAfter - (certificate.NotAfter - certificate.NotBefore) / 3;

    /// <summary>Not one issued since this node started: nodes with different authorities would replace each other's for ever.</summary>
    bool IsOfFormerAuthority(ObjectView? secret) =>
        secret is not null && AnnotationOf(secret, Mark) is { Length: > 0 } source && source != directory.ToString()
        && !(DateTimeOffset.TryParse(AnnotationOf(secret, IssuedMark), CultureInfo.InvariantCulture, out var issued) && issued > startedAt);

    public static bool HasIssued(ObjectView secret) => AnnotationOf(secret, Mark).Length > 0;

    static string AnnotationOf(ObjectView secret, string key) =>
        ManifestMapper.ToJson(secret).Below("metadata", "annotations", key).AsText();

    static ObjectName NameOf(string kind, ObjectName secret, string[] hosts, string settings) =>
        new(kind, secret.Namespace, $"{StableHash.Of($"{secret.Name} {string.Join(' ', hosts)}{settings}"):x16}");

    void ReportOnce(ObjectName secret, string why)
    {
        if (reported.GetValueOrDefault(secret) != why) tell(secret, reported[secret] = why);
    }

    async Task DeleteStaleAsync(ClusterIndex cluster, CancellationToken stop)
    {
        var now = clock.GetUtcNow();
        var stale = cluster.ObjectsOf(AcmeAttempt.Kind).Where(attempt => AcmeAttempt.Read(attempt).IsStale(now))
            .Concat(cluster.ObjectsOf(OldOrderKind));
        foreach (var one in stale) await ask(new DeleteObject(one.Name, null) { IfVersion = one.Count }, stop);
    }

    async Task TryOrderAsync(ObjectName secret, string[] hosts, ObjectName name, ClusterIndex cluster, CancellationToken stop)
    {
        var stored = cluster.Find(name);
        var attempt = stored is null ? AcmeAttempt.None : AcmeAttempt.Read(stored);
        if (clock.GetUtcNow() < attempt.NotBefore) return;
        attempt = attempt.Started(clock.GetUtcNow()) with { Secret = secret.Name };
        var claim = await ask(
            stored is null ? StrongObjects.Create(name, attempt.ToJson()) : StrongObjects.Replace(stored, attempt.ToJson()), stop);
        if (claim is Refused { Because: not (RefusedBecause.AlreadyExists or RefusedBecause.Conflict or RefusedBecause.NotFound) } refused)
            ReportOnce(secret, refused.Message);
        if (claim is not ObjectStored { Object: var claimed }) return;
        reported.Remove(secret);

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(OrderWithin);
        try
        {
            await OrderAsync(secret, hosts, cluster.Find(secret), deadline.Token);
            attempt = AcmeAttempt.Succeeded(clock.GetUtcNow()) with { Secret = secret.Name };
        }
        catch (Exception failed) when (!stop.IsCancellationRequested) // whatever an authority answers, the next order is tried
        {
            attempt = attempt.Delayed((failed as AcmeException)?.RetryAfter ?? TimeSpan.Zero, clock.GetUtcNow());
            var why = failed is OperationCanceledException ? "the authority did not finish in time" : failed.GetBaseException().Message;
            var error = string.Create(CultureInfo.InvariantCulture, $"{why.TrimEnd('.')}. Next attempt at {attempt.NotBefore:u}, ")
                + $"or when the Ingress gets a new {SiteTable.RetryAnnotation} annotation";
            attempt = attempt with { Error = error };
            tell(secret, error);
        }
        await ask(StrongObjects.Replace(claimed, attempt.ToJson()), stop);
    }

    async Task OrderAsync(ObjectName secret, string[] hosts, ObjectView? held, CancellationToken ct)
    {
        using ECDsa account = ECDsa.Create(ECCurve.NamedCurves.nistP256), key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var fresh = new JsonObject { ["key"] = account.ExportPkcs8PrivateKeyPem(), ["thumbprint"] = AcmeClient.ThumbprintOf(account) };
        await ask(StrongObjects.Create(Account, fresh), ct); // refused when there is one
        if (await ask(new ReadObject(Account), ct) is not ObjectStored { Object: var stored })
            throw new AcmeException("too few voters respond");
        account.ImportFromPem(ManifestMapper.ToJson(stored)["key"].AsText());
        await Task.Delay(Pause, ct);

        using var http = new HttpClient(new SocketsHttpHandler { Proxy = EnvironmentProxy.Read() })
        {
            MaxResponseContentBufferSize = 1 << 18,
            DefaultRequestHeaders = { { "User-Agent", "gossip" } },
        };
        var chain = await new AcmeClient(http, directory, account).OrderAsync(hosts, key, ct);
        var document = held is not null ? ManifestMapper.ToJson(held) : new JsonObject
        {
            ["metadata"] = new JsonObject { ["annotations"] = new JsonObject() },
            ["type"] = "kubernetes.io/tls",
        };
        var annotations = document["metadata"]!["annotations"]!;
        annotations[Mark] = directory.ToString();
        annotations[IssuedMark] = clock.GetUtcNow().ToString("o", CultureInfo.InvariantCulture);
        document["stringData"] = new JsonObject { ["tls.crt"] = chain, ["tls.key"] = key.ExportPkcs8PrivateKeyPem() };
        var fields = ManifestMapper.ToFields(document, SecretKind.Instance);
        Request write = held is null ? new CreateObject(secret, "v1", fields) : new ReplaceObject(secret, held.Version, fields);
        if (await ask(write, ct) is Refused refused)
            throw new AcmeException($"the certificate was issued but not stored: {refused.Message}");
    }
}
