using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Gossip.EndToEnd.Machines;
using Gossip.Node.Sealing;

namespace Gossip.Node.Tests.Platforms;

/// <summary>One process of <see cref="PlatformHost"/>.</summary>
sealed record Replica(Process Process, NetworkNamespace Machine, int HttpPort)
{
    public ConcurrentQueue<string> Log { get; } = [];

    public async Task<string> GetAsync(string path)
    {
        try
        {
            using var response = await Machine.Browser.GetAsync($"http://127.0.0.1:{HttpPort}/{path}");
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
        catch (Exception error) when (error is HttpRequestException or TaskCanceledException)
        {
            return error.Message;
        }
    }
}

/// <summary>
/// What managed platforms have in common: they start replicas, send requests to those that are ready, and stop them with a signal. A
/// client enqueues jobs all the time.
/// </summary>
sealed class Platform(Link link) : IAsyncDisposable
{
    readonly string key = Keyring.Generate().Reveal();
    readonly List<Replica> all = [];
    readonly List<Replica> serving = [];
    readonly ConcurrentDictionary<long, bool> done = [];
    readonly ConcurrentQueue<(long Token, long At)> steps = [];
    readonly List<int> accepted = [];
    readonly SemaphoreSlim routing = new(1);
    Task load = Task.CompletedTask;
    volatile bool isOver;

    public DirectoryInfo Files { get; } = Directory.CreateTempSubdirectory("gossip-platform-");

    /// <summary>The variables of every replica, as <c>NAME=VALUE</c>.</summary>
    public List<string> Variables { get; } = [];

    /// <summary>What the replicas have as <c>/etc/hosts</c>.</summary>
    public string Names => Path.Combine(Files.FullName, "hosts");

    public IReadOnlyList<NetworkNamespace> Machines => link.Machines;

    public IEnumerable<long> Tokens => steps.Select(step => step.Token).Distinct();

    /// <summary>Lets other machines reach only these TCP ports.</summary>
    public static Task AdmitAsync(NetworkNamespace machine, params int[] ports) => machine.RunAsync("nft", $$"""
        add table inet platform; add chain inet platform in { type filter hook input priority 0; policy drop; };
        add rule inet platform in iifname lo accept; add rule inet platform in meta l4proto tcp ct state established accept;
        add rule inet platform in tcp dport { {{string.Join(", ", ports)}} } accept
        """);

    public Replica Start(int machine, params string[] variables)
    {
        if (!File.Exists(Names)) File.WriteAllText(Names, "");
        var port = 8000 + all.Count;
        var start = new ProcessStartInfo("unshare",
        [
            "--uts", "--mount", "sh", "-ec", $"hostname m{machine}; mount --bind {Names} /etc/hosts; exec \"$@\"", "sh",
            "env", "--default-signal=INT", $"HOME={Files.FullName}", $"TMPDIR={Files.FullName}", $"Gossip__Keyring={key}",
            .. Variables, .. variables,
            "dotnet", typeof(Platform).Assembly.Location, nameof(PlatformHost), $"--urls=http://127.0.0.1:{port}",
        ])
        {
            WorkingDirectory = Files.FullName,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        var replica = new Replica(Process.Start(Machines[machine].Around(start))!, Machines[machine], port);
        replica.Process.OutputDataReceived += (_, line) => OnLine(line.Data ?? "");
        replica.Process.ErrorDataReceived += (_, line) => replica.Log.Enqueue(line.Data ?? "");
        replica.Process.BeginOutputReadLine();
        replica.Process.BeginErrorReadLine();
        all.Add(replica);
        return replica;
    }

    /// <summary>Waits for the replicas' readiness, and then sends them requests.</summary>
    public async Task ServeAsync(params Replica[] replicas)
    {
        foreach (var replica in replicas) await UntilAsync(async () => (await replica.GetAsync("readyz")).StartsWith("200"));
        await RouteAsync(() => serving.AddRange(replicas));
        if (load.IsCompletedSuccessfully) load = Task.Run(LoadAsync);
    }

    /// <summary>Stops the replicas together.</summary>
    public async Task StopAsync(Replica[] replicas, string signal = "TERM")
    {
        await RouteAsync(() => serving.RemoveAll(replicas.Contains));
        await Command.OkAsync("sh", "-c", $"kill -{signal} {string.Join(' ', replicas.Select(replica => replica.Process.Id))}");
        await UntilAsync(() => Task.FromResult(replicas.All(replica => replica.Process.HasExited)));
        Assert.All(replicas, replica => Assert.True(replica.Process.ExitCode == 0, string.Join('\n', replica.Log)));
    }

    /// <summary>Every job was accepted and has run, the singleton runs and never ran twice, and the replicas are healthy.</summary>
    public async Task AssertSoundAsync()
    {
        var before = steps.Count;
        await UntilAsync(() => Task.FromResult(steps.Count > before && !done.IsEmpty));
        isOver = true;
        await load;
        await UntilAsync(() => Task.FromResult(accepted.All(item => done.ContainsKey(item))));
        foreach (var replica in serving) await UntilAsync(async () => await replica.GetAsync("healthz") == "200 Healthy");
        // LINQ reads a queue's count before it copies it, and the singleton keeps adding steps.
        var tokens = steps.ToArray().OrderBy(step => step.At).Select(step => step.Token).ToList();
        Assert.Equal(tokens.Order(), tokens);
    }

    public async Task UntilAsync(Func<Task<bool>> condition)
    {
        using var timeout = new CancellationTokenSource(TestTimeout.Hang);
        for (; !await condition(); await Task.Delay(200))
            Assert.False(timeout.IsCancellationRequested, string.Join('\n', all.SelectMany(one => one.Log.TakeLast(30).Prepend("=="))));
    }

    public async ValueTask DisposeAsync()
    {
        isOver = true;
        foreach (var replica in all) replica.Process.Kill();
        foreach (var replica in all) await replica.Process.WaitForExitAsync();
        await load.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await link.DisposeAsync();
        Files.Delete(recursive: true);
    }

    async Task RouteAsync(Action change)
    {
        await routing.WaitAsync();
        change();
        routing.Release();
    }

    async Task LoadAsync()
    {
        for (var item = 0; !isOver; item++, await Task.Delay(50))
        {
            await routing.WaitAsync();
            try
            {
                if (serving.Count > 0) await EnqueueAsync(serving[item % serving.Count], item);
            }
            finally
            {
                routing.Release();
            }
        }
    }

    async Task EnqueueAsync(Replica replica, int item)
    {
        using var client = new HttpClient(new SocketsHttpHandler
        {
            ConnectCallback = async (_, cancel) => new System.Net.Sockets.NetworkStream(
                await replica.Machine.ConnectAsync("127.0.0.1", replica.HttpPort, cancel: cancel), ownsSocket: true),
        });
        using var response = await client.PostAsync($"http://replica/mail/{item}", null);
        Assert.True(response.IsSuccessStatusCode, string.Join('\n', replica.Log.TakeLast(30)));
        accepted.Add(item);
    }

    void OnLine(string line)
    {
        static long Number(string text) => long.Parse(text, CultureInfo.InvariantCulture);
        if (line.Split(' ') is ["done", var item]) done[Number(item)] = true;
        if (line.Split(' ') is ["leads", var token, var at]) steps.Enqueue((Number(token), Number(at)));
    }
}
