using System.IO.Enumeration;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Comparison;

/// <summary>The same requests to a real kube-apiserver and to a node. The conformance page must list exactly what differs.</summary>
[SystemTest]
public sealed class ApiComparisonTests
{
    /// <summary>One subject of a row of the page. It may have wildcards.</summary>
    sealed record Listed(string[] Kinds, string Subject, string Outcome)
    {
        public bool Covers(Difference found) => Outcome == found.Outcome && (Kinds is ["All"] || Kinds.Contains(found.Kind))
            && FileSystemName.MatchesSimpleExpression(Subject, found.Subject, ignoreCase: false);
    }

    [Fact]
    public async Task The_conformance_page_lists_exactly_where_the_responses_differ()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        var objects = ReadObjects();
        Assert.Empty(ServedKinds.All.Except(objects.Select(ServedKinds.Of)).Select(kind => kind!.Kind));
        await using var link = await Link.CreateAsync(1);
        await using var kubernetes = new RealKubernetes(link.Machines[0], registry: null);
        await using var gossip = await MachineCluster.StartAsync(link, network: "none");
        using var ours = new HttpClient(RealKubernetes.HandlerFor(link.Machines[0])) { BaseAddress = new Uri("http://127.0.0.1:8080") };
        ours.DefaultRequestHeaders.UserAgent.ParseAdd("comparison"); // Without one, it is taken for an older CLI.
        using var theirs = await kubernetes.ConnectAsync();
        var comparison = new ApiComparison(theirs, ours);
        await comparison.PrepareAsync("api/v1/namespaces", $$"""{"metadata": {"name": "{{ApiComparison.Namespace}}"} }""");
        await comparison.PrepareAsync(
            $"api/v1/namespaces/{ApiComparison.Namespace}/serviceaccounts", """{"metadata": {"name": "default"}}""");
        await comparison.PrepareAsync("apis/node.k8s.io/v1/runtimeclasses", """{"metadata": {"name": "nvidia"}, "handler": "nvidia"}""");

        foreach (var valid in objects) await comparison.CompareAsync(valid);

        var (found, listed) = (comparison.Differences, ReadPage());
        TestContext.Current.TestOutputHelper?.WriteLine($"{comparison.Requests} requests, {found.Count} differences");
        string[] wrong =
        [
            .. found.Where(one => !listed.Any(row => row.Covers(one)))
                .Select(one => $"not listed: {one.Kind} | {one.Subject} | {one.Outcome} | {one.Detail}"),
            .. listed.Where(row => !found.Any(row.Covers))
                .Select(row => $"no longer differs: {string.Join(", ", row.Kinds)} | {row.Subject} | {row.Outcome}"),
            .. from row in listed
               from kind in row.Kinds
               where kind != "All"
                   && !found.Any(one => one.Kind == kind && listed.Any(other => other.Kinds == row.Kinds && other.Covers(one)))
               group row by (kind, row.Kinds) into unused
               select $"no longer differs: {unused.Key.kind} | {unused.First().Subject} | {unused.First().Outcome}",
        ];
        Assert.True(wrong.Length == 0, $"Responses are given as Kubernetes / Gossip.\n{string.Join('\n', wrong)}");
    }

    static JsonObject[] ReadObjects()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=a", key, HashAlgorithmName.SHA256).CreateSigningRequestPem();
        var text = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Comparison", "objects.yaml"))
            .Replace("$REQUEST", Convert.ToBase64String(Encoding.ASCII.GetBytes(request)), StringComparison.Ordinal);
        var set = ManifestReader.Read("objects.yaml", Encoding.UTF8.GetBytes(text));
        Assert.Empty(set.Faults);
        return [.. set.Manifests.Select(manifest => JsonNode.Parse(manifest.Root.ToJsonString())!.AsObject())];
    }

    static Listed[] ReadPage()
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Gossip.sln"))) folder = Path.GetDirectoryName(folder)!;
        var rows = File.ReadLines(Path.Combine(folder, "docs", "reference", "conformance.md"))
            .SkipWhile(line => !line.StartsWith("| Kind | Field or request |", StringComparison.Ordinal)).Skip(2)
            .TakeWhile(line => line.StartsWith('|')).Select(line => line.Split('|', StringSplitOptions.TrimEntries));
        return [..
            from row in rows
            let kinds = row[1].Split(", ")
            from subject in row[2].Split(", ")
            select new Listed(kinds, subject.Trim('`'), row[3])];
    }
}
