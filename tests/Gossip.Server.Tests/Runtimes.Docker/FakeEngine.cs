using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>Enough of Docker's API to run a pod, and a runtime that uses it. Tests override responses to make it misbehave.</summary>
sealed class FakeEngine : IAsyncDisposable
{
    readonly StubServer server;
    readonly ConcurrentDictionary<string, JsonObject> containers = new();
    int pods;

    public FakeEngine() =>
        server = new StubServer(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp), RespondAsync);

    public Uri Endpoint => new($"http://{server.Host}");
    public (string Min, string Max) Api { get; set; } = ("1.24", "1.41");
    public DiskRoom Disk { get; set; } = new(new Bytes(50L << 30), new Bytes(100L << 30));
    public IImageSource? Images { get; set; }
    public string Folder { get; } = Directory.CreateTempSubdirectory("gossip-fake-").FullName;

    /// <summary>Gets the method and path without the version, such as <c>GET /info</c>. Null leaves the response to the fake.</summary>
    public Func<string, StubRequest, Task<StubResponse>?> Override { get; set; } = (_, _) => null;

    public ConcurrentQueue<StubRequest> Requests { get; } = new();
    public ConcurrentQueue<NodeNote> Notes { get; } = new();
    public DockerPodRuntime Runtime { get; private set; } = null!;
    public Reports Reports { get; private set; } = new();
    public int ContainerCount => containers.Count;

    public static Task<StubResponse> Json(int status, string body) => Task.FromResult(StubResponse.Json(status, body));

    /// <summary>Starts the runtime, or starts it again over the same directory.</summary>
    public async Task<IReadOnlyList<SurvivingPod>> StartAsync()
    {
        if (Runtime is not null) await Runtime.DisposeAsync();
        Runtime = new DockerPodRuntime(new DockerRuntimeOptions(Folder, NodeId.Of("node-1"), Endpoint, "127.0.0.1", Notes.Enqueue)
        {
            KillTimeout = TimeSpan.FromMilliseconds(200),
            ResyncInterval = TimeSpan.FromMilliseconds(50),
            MeasureDisk = _ => Disk,
            Images = Images,
        });
        return await Runtime.AdoptAsync(Reports = new Reports(), default);
    }

    public async Task<PodRun> PrepareAsync(string image = "app:1", string range = "")
    {
        var spec = new ContainerSpec("main", image, [], [], [], "", [], Resources.Zero, Resources.Zero);
        var template = new PodTemplate(
            1, Labels.Empty, Labels.Empty, [spec], Resources.Zero, Labels.Empty, [], [], "", "", PodRestartPolicy.Always, TimeSpan.Zero,
            null)
        {
            Sysctls = [new("net.ipv4.conf.eth0.log_martians", "1")],
        };
        var run = new PodRun(new PodId(new Uid(1, (ulong)++pods), 0, 1), Epoch.First);
        await Runtime.PrepareAsync(new PodLaunch(run, $"web-{pods}", "default", "uid", "node-1", template) { Range = range }, [], default);
        await Reports.Await<PodPrepared>(report => report.Pod == run);
        return run;
    }

    public async Task<PodRun> RunAsync(string image = "app:1", string range = "", params RegistryCredential[] credentials)
    {
        var run = await PrepareAsync(image, range);
        await Runtime.StartContainerAsync(run, new ContainerStart("main", 0, [], [.. credentials]), default);
        return run;
    }

    public async ValueTask DisposeAsync()
    {
        if (Runtime is not null) await Runtime.DisposeAsync();
        server.Dispose();
        Directory.Delete(Folder, recursive: true);
    }

    async Task<StubResponse> RespondAsync(StubRequest request, CancellationToken stop)
    {
        Requests.Enqueue(request);
        var path = request.Path;
        if (path.Split('/', 3) is ["", ['v', .. var number], var rest] && Version.TryParse(number, out var version))
        {
            if (version < Version.Parse(Api.Min) || version > Version.Parse(Api.Max))
                return StubResponse.Json(400, $$"""{"message":"client version {{version}} is not supported"}""");
            path = $"/{rest}";
        }
        if (Override($"{request.Method} {path}", request) is { } overridden) return await overridden;
        if (path == "/events") await Task.Delay(Timeout.Infinite, stop);
        lock (containers) return Respond(request, path.Split('/')[1..]);
    }

    StubResponse Respond(StubRequest request, string[] path)
    {
        switch (request.Method, path)
        {
            case ("GET", ["version"]):
                return StubResponse.Json(
                    200, $$"""{"Version":"99.0.1","Arch":"amd64","ApiVersion":"{{Api.Max}}","MinAPIVersion":"{{Api.Min}}"}""");
            case ("GET", ["info"]):
                return StubResponse.Json(200, """{"OSType":"linux","CpuCfsQuota":true,"PidsLimit":true,"LiveRestoreEnabled":true}""");
            case ("GET", ["images", "json"]):
                return StubResponse.Json(200, "[]");
            case ("GET", ["images", .., "json"]):
                return StubResponse.Json(200, """{"Id":"sha256:present"}""");
            case ("GET", ["containers", "json"]):
                var listed = containers.Values.Where(one => !request.Target.Contains("gossip.pod=", StringComparison.Ordinal)
                    || request.Target.Contains((string)one["Labels"]!["gossip.pod"]!, StringComparison.Ordinal));
                return StubResponse.Json(200, $"[{string.Join(',', listed.Select(one => one.ToJsonString()))}]");
            case ("POST", ["containers", "create"]):
                var labels = JsonNode.Parse(request.Body)!["Labels"]!.DeepClone();
                var created = $"{labels["gossip.container"] ?? "pause"}{pods}";
                containers[created] = new JsonObject { ["Id"] = created, ["Labels"] = labels, ["State"] = "created", ["Created"] = 1 };
                return StubResponse.Json(201, $$"""{"Id":"{{created}}"}""");
            case (_, ["containers", var id, .. var action]) when containers.TryGetValue(id, out var container):
                if (action is ["json"]) return Inspect(container);
                if (action is ["start"]) container["State"] = "running";
                if (action is ["kill"]) (container["State"], container["Status"]) = ("exited", "Exited (143) 1 second ago");
                if (request.Method == "DELETE") containers.TryRemove(id, out _);
                return StubResponse.Json(204, "");
            default:
                return StubResponse.Json(404, """{"message":"not found"}""");
        }
    }

    static StubResponse Inspect(JsonObject container) => StubResponse.Json(200, $$"""
        { "Id": "{{container["Id"]}}", "NetworkSettings": { "Networks": { "bridge": { "IPAddress": "100.64.1.130" } } },
          "State": { "Running": {{((string)container["State"]! == "running" ? "true" : "false")}}, "ExitCode": 143 } }
        """);
}
