using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>Starts a node of one build, and records what its API and its commands return.</summary>
sealed class NodeSession : IAsyncDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-compatibility-");
    readonly string executable;

    NodeSession(string build) => executable = Path.Combine(build, "gossip");

    public List<string> Facts { get; } = [];
    public NodeProcess Node { get; private set; } = null!;

    /// <param name="build">The directory that holds the executable.</param>
    public static async Task<NodeSession> StartAsync(string build, params string[] flags)
    {
        var session = new NodeSession(build);
        await GossipProgram.MakeKeyAsync(session.PathOf("key"));
        var setup = new NodeSetup("one", session.PathOf("data"), session.PathOf("key"), 0, 0, [])
        {
            Words = ["run", "--name", "one", "--data", "data", "--key-file", "key", .. flags],
        };
        session.Node = NodeProcess.Launch(setup, session.OfThisBuild);
        return session;
    }

    public string PathOf(string file) => Path.Combine(directory.FullName, file);

    /// <summary>Records the status, the media type and the body. A method or path that is not served promises nothing.</summary>
    public async Task<string> RequestAsync(
        string method, string path, string? body = null, string type = "application/json", bool recordBody = true)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, type);
        using var response = await Node.Api.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        if (response.StatusCode == HttpStatusCode.MethodNotAllowed
            || response.StatusCode == HttpStatusCode.NotFound && JsonNode.Parse(text)!["details"]?["name"] is null)
            return text;

        var subject = $"{method} {path}";
        Facts.Add($"{subject} returns {(int)response.StatusCode} {response.Content.Headers.ContentType?.MediaType}");
        if (recordBody) Facts.AddRange(JsonFacts.Of(subject, text));
        return text;
    }

    /// <summary>Records the exit code, and the output if it is JSON.</summary>
    /// <param name="client">The build whose executable runs the command; null for that of the node.</param>
    public async Task<string> RunAsync(string command, string? client = null)
    {
        var start = OfThisBuild(GossipProgram.With(command.Split(' ')));
        if (client is not null) start.FileName = Path.Combine(client, "gossip");
        start.Environment["GOSSIP_SERVER"] = Node.Api.BaseAddress!.ToString();
        var outcome = await GossipProgram.RunAsync(start);
        Facts.Add($"gossip {command} exits with {outcome.ExitCode}");
        Facts.AddRange(JsonFacts.Of($"gossip {command}", outcome.Output));
        return outcome.Output;
    }

    public async ValueTask DisposeAsync()
    {
        await Node.DisposeAsync();
        directory.Delete(recursive: true);
    }

    ProcessStartInfo OfThisBuild(ProcessStartInfo start)
    {
        (start.FileName, start.WorkingDirectory) = (executable, directory.FullName);
        start.Environment["HOME"] = directory.FullName;
        foreach (var inherited in (string[])["KUBECONFIG", "XDG_CONFIG_HOME", "GOSSIP_KEY"]) start.Environment.Remove(inherited);
        return start;
    }
}
