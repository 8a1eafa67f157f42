using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>
/// Gives a running cluster a new key, without a pause: every node accepts the new one; then every node uses it; then the old ones go.
/// A step begins once the one before it is seen done on every node. The new key lies beside the old one until all is done, so that a
/// rotation that was broken off goes on from there.
/// </summary>
/// <param name="file">The file of the cluster's key; nodes that were started with the same file write it too.</param>
/// <param name="tell">Takes a sentence for each step.</param>
sealed class KeyRotation(string file, Action<string> tell)
{
    const string Keys = "gossip/v1/keys", Members = "gossip/v1/members";
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    readonly string beside = $"{file}.next";

    /// <summary>How far a node is: it knows only old keys, accepts the new one, uses it, or has only the new one left.</summary>
    enum Stage { Old, Accepts, Uses, New }

    /// <param name="Api">As the member has published it.</param>
    /// <param name="Url">Where <paramref name="Clients"/> call it.</param>
    sealed record Target(string Name, Uri Api, Uri Url, HttpClient[] Clients, bool IsWitness);

    /// <param name="without">Members that get no new key, and so are shut out.</param>
    /// <returns>An API for the user's new kubeconfig.</returns>
    /// <exception cref="CliFailure">A node is away, or refuses. What was done stays, and the next call goes on from there.</exception>
    public async Task<string> PerformAsync(string server, IReadOnlyCollection<string> without, CancellationToken cancel)
    {
        var (isUnused, api) = (!File.Exists(beside), server);
        var next = NextKey();
        var old = ClusterKey.Read(file, file).Keyring.Without(next);
        // A node takes a certificate of any key that it knows: one of the old keys until the last step, one of the new after the first.
        var created = new List<HttpClient>();
        HttpClient[] CreateClients(MemberTunnel? tunnel)
        {
            var keys = ((Keyring?[])[old, next]).OfType<Keyring>();
            HttpClient[] clients = [.. keys.Select(key => Client(key, old?.Then(next) ?? next, tunnel))];
            created.AddRange(clients);
            return clients;
        }
        try
        {
            var nodes = await NodesAsync(CreateClients, server, without, cancel);
            isUnused = false;
            if (nodes.Exists(node => node.IsWitness) && nodes.Find(node => !node.IsWitness) is { } other) api = Failover.NameOf(other.Api);
            foreach (var (stage, ring, what) in Steps(old, next))
            {
                foreach (var (name, _, url, clients, _) in nodes)
                {
                    if (StageOf(await AskAsync(clients, name, new Uri(url, Keys), null, cancel), next) >= stage) continue;
                    var told = await AskAsync(clients, name, new Uri(url, Keys), new JsonObject { ["keyring"] = ring.Reveal() }, cancel);
                    if (StageOf(told, next) != stage) throw new CliFailure($"{name} did not accept the new keys: try again");
                }
                tell($"every node {what}");
            }
        }
        finally
        {
            foreach (var client in created) client.Dispose();
            if (isUnused) File.Delete(beside);
        }
        File.Move(beside, file, overwrite: true);
        return api;
    }

    static IEnumerable<(Stage Stage, Keyring Ring, string What)> Steps(Keyring? old, Keyring next)
    {
        if (old is not null)
        {
            yield return (Stage.Accepts, old.Then(next), "accepts the new key");
            yield return (Stage.Uses, next.Then(old), "uses the new key");
        }
        yield return (Stage.New, next, "has dropped the old key");
    }

    static Stage StageOf(JsonNode told, Keyring next)
    {
        var keys = told.Texts("keys");
        return !keys.Contains(next.Ids[0]) ? Stage.Old : keys[0] != next.Ids[0] ? Stage.Accepts : keys.Length > 1 ? Stage.Uses : Stage.New;
    }

    Keyring NextKey()
    {
        if (!File.Exists(beside)) NewFile.Write("--key-file", beside, Keyring.Generate().Reveal() + "\n");
        else tell($"resuming the rotation to the key in {beside}");
        return ClusterKey.Read(beside, beside).Keyring;
    }

    /// <summary>Each member with its API, once it has said its name there.</summary>
    async Task<List<Target>> NodesAsync(
        Func<MemberTunnel?, HttpClient[]> createClients, string server, IReadOnlyCollection<string> without, CancellationToken cancel)
    {
        var direct = createClients(null);
        var members = await MembersAsync(direct, server, HttpsUrl(server, server));
        if (without.FirstOrDefault(name => members.All(member => member.Name != name)) is { } unknown)
            throw new CliFailure($"--without '{unknown}': there is no such member", 2);
        foreach (var left in members.Where(member => member.State == "Left")) tell($"{left.Name} has left, and does not get the new key");
        members = [.. members.Where(member => !without.Contains(member.Name) && member.State != "Left")];
        if (members.Where(member => member.State != "Alive").Select(member => member.Name).ToList() is { Count: > 0 } away)
            throw new CliFailure($"not running: {string.Join(", ", away)}. A node that misses the rotation is locked out. "
                + "Wait until it is back, or exclude it with --without");
        var nodes = new List<Target>();
        foreach (var member in members)
        {
            if (member is { Witness: true, Self: false })
                throw new CliFailure($"{member.Name} is a witness, which takes a new key only on its own machine: run this command there. "
                    + "Other witnesses must leave first, and join again afterwards");
            var api = HttpsUrl(member.Name, member.Witness ? server : member.ApiUrl);
            var tunnel = new MemberTunnel(direct, new Uri(server), member.Name);
            var target = !member.Self && await ReachAsync(server, new Uri(server), () => tunnel.IsOfferedAsync(cancel), cancel)
                ? new Target(member.Name, api, MemberTunnel.UrlOf(api), createClients(tunnel), member.Witness)
                : new Target(member.Name, api, api, direct, member.Witness);
            var there = await MembersAsync(target.Clients, member.Name, target.Url);
            if (there.SingleOrDefault(one => one.Self)?.Name != member.Name)
                throw new CliFailure($"the node at {api.OriginalString} is not {member.Name}. Its API must be reachable from here: "
                    + "start it with --api ADDRESS:PORT");
            nodes.Add(target);
        }
        return nodes;

        async Task<IReadOnlyList<MemberInfo>> MembersAsync(HttpClient[] clients, string name, Uri at) =>
            (await AskAsync(clients, name, new Uri(at, Members), null, cancel)).Part("members").As(ResponseJson.Default.ListMemberInfo);
    }

    static Uri HttpsUrl(string name, string url) => Uri.TryCreate(url, UriKind.Absolute, out var at) && at.Scheme == Uri.UriSchemeHttps
        ? at
        : throw new CliFailure($"{name}: '{url}' is not an https URL, and keys are only sent over TLS");

    /// <summary>GET, or PUT with a body, as whoever the node still or already believes.</summary>
    static Task<JsonNode> AskAsync(HttpClient[] clients, string name, Uri url, JsonNode? body, CancellationToken cancel) =>
        ReachAsync(name, url, async () =>
        {
            foreach (var client in clients)
            {
                using var answer = body is null
                    ? await client.GetAsync(url, cancel)
                    : await client.PutAsJsonAsync(url, body, JsonTreeContext.Default.JsonNode, cancel);
                if (answer.StatusCode == HttpStatusCode.Unauthorized && client != clients[^1]) continue;
                var told = await answer.Content.ReadFromJsonAsync(JsonTreeContext.Default.JsonNode, cancel);
                return answer.IsSuccessStatusCode ? told! : throw new CliFailure($"{name}: {told.TextOrNone("message")}");
            }
            throw new InvalidOperationException("there is always a client");
        }, cancel);

    static async Task<T> ReachAsync<T>(string name, Uri url, Func<Task<T>> call, CancellationToken cancel)
    {
        try
        {
            return await call();
        }
        catch (Exception away) when (away is HttpRequestException or TaskCanceledException && !cancel.IsCancellationRequested)
        {
            throw new CliFailure($"cannot reach {name} at {url}: {away.Message}. When it is back, run this again to resume. "
                + "If it is behind NAT, run this on a server that all nodes reach");
        }
    }

    static HttpClient Client(Keyring key, Keyring trusted, MemberTunnel? tunnel)
    {
        var handler = (ApiCredentials.Of(key) with { Roots = ApiCredentials.Of(trusted).Roots }).CreateHandler();
        tunnel?.Attach(handler);
        return new HttpClient(handler) { Timeout = Patience };
    }
}
