using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Api.Pods;

namespace Gossip.Kubernetes.Tests.Clients.Conformance;

/// <summary>
/// What kubectl does with pods and what happens to them: on nodes whose runtimes say what they are told to say, and run commands
/// on this machine in a folder of their own.
/// </summary>
sealed class Pods : IDisposable
{
    const string Api = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: api}
        spec:
          replicas: 2
          selector: {matchLabels: {app: api}}
          template:
            metadata: {labels: {app: api}}
            spec: {runtimeClassName: process, containers: [{name: main, command: [it]}]}
        """;
    const string Web = "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {containers: [{name: main, image: it}]}\n";

    const string Roles = """
        apiVersion: rbac.authorization.k8s.io/v1
        kind: Role
        metadata: {name: reader, namespace: default}
        rules: [{apiGroups: [""], resources: [pods], verbs: [get]}]
        """;
    const string Settings = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: edited}\ndata: {tier: front}\n";

    static readonly PodPort Port = new();

    public static readonly Behaviour[] Behaviours =
    [
        new("create -f (pod)", "create -f -", "created", Web),
        new("logs", "logs web", "^one\ntwo\n$"),
        new("logs -f", "logs -f web", "^one\ntwo\n$"),
        new("exec", "exec web -- echo said", "^said\n$"),
        new("exec -i", "exec -i web -- cat", "^typed$", "typed"),
        new("attach", "attach web", "attached"),
        new("cp to a pod", "cp note web:came", "^$"),
        new("cp from a pod", "cp web:came back", "^(tar: .*\n)?$"),
        new("port-forward", $"port-forward pod/web :{Port.Number}", "^hello$") { Ask = EchoAsync },
        new("proxy", "proxy --port=0", "\"name\": ?\"web\"")
        {
            Ask = ReadWebAsync, Note = "1.20 forwards the client's Host header, which only `--insecure-api` rejects, as in this test",
        },
        new("top pods", "top pods", @"web\s+\d+m\s+3Mi"),
        new("top nodes", "top nodes", @"n\d\s+\d+m\s+\d+%\s+\d{2,}Mi"),
        new("get events", "get events", "web"),
        new("events --for", "events --for pod/web", "web") { Since = "1.27" },
        new("debug --copy-to", "debug web --copy-to=copied --container=main -- it", "^$"),
        new("debug with an ephemeral container", "debug web --image=tool --container=tool --attach -- it", "attached"),
        new("apply a Deployment", "apply -f -", "created", Api),
        new("rollout status after create", "rollout status deployment/api --timeout=30s", "successfully rolled out"),
        new("logs -l", "logs -l app=api --prefix", @"\[pod/api-\S+/main\] two"),
        new("set env to start a rollout", "set env deployment/api A=1", "updated"),
        new("rollout status after update", "rollout status deployment/api --timeout=30s", "successfully rolled out"),
        new("rollout history", "rollout history deployment/api", @"1\s+<none>\n2\s+<none>"),
        new("rollout undo", "rollout undo deployment/api", "rolled back"),
        new("rollout pause", "rollout pause deployment/api", "paused"),
        new("rollout resume", "rollout resume deployment/api", "resumed"),
        new("rollout restart", "rollout restart deployment/api", "restarted"),
        new("auth can-i", "auth can-i create pods", "yes"),
        new("auth can-i --list", "auth can-i --list", @"\*\.\*"),
        new("auth whoami", "auth whoami", "Username") { Since = "1.27" },
        new("auth reconcile", "auth reconcile -f -", "reconciled", Roles),
        new("config view", "config view", "kind: Config"),
        new("cluster-info", "cluster-info", "control plane"),
        new("api-versions", "api-versions", "apps/v1\n"),
        new("get --raw", "get --raw /readyz", "ok"),
        new("create -f (ConfigMap)", "create -f -", "created", Settings),
        new("edit", "edit configmap edited", "edited"),
        new("drain", "drain n1 --ignore-daemonsets --delete-emptydir-data --force --grace-period=1 --timeout=30s",
            "node/n1 (drained|evicted)"),
        new("uncordon", "uncordon n1", "uncordoned"),
    ];

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-commands-");

    public void SetUp(ShownRuntime runtime)
    {
        runtime.Logs = (_, output, cancel) => output.WriteAsync("one\ntwo\n"u8.ToArray(), cancel).AsTask();
        runtime.Exec = RunAsync;
    }

    public void Dispose() => folder.Delete(recursive: true);

    async Task<int> RunAsync(ImmutableArray<string> command, PodConsole console, CancellationToken cancel)
    {
        if (command is ["main" or "tool"]) // somebody attached to it
        {
            await console.Output.WriteAsync("attached\n"u8.ToArray(), cancel);
            return 0;
        }
        using var process = Process.Start(new ProcessStartInfo(command[0], command.Skip(1))
        {
            WorkingDirectory = folder.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        _ = TypeAsync(console.Input ?? Stream.Null, process.StandardInput.BaseStream);
        await Task.WhenAll(
            process.StandardOutput.BaseStream.CopyToAsync(console.Output, cancel),
            process.StandardError.BaseStream.CopyToAsync(console.Error, cancel));
        await process.WaitForExitAsync(cancel);
        return process.ExitCode;
    }

    static async Task TypeAsync(Stream from, Stream to)
    {
        try
        {
            await using (to) await from.CopyToAsync(to);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ObjectDisposedException)
        {
        }
    }

    static async Task<string> EchoAsync(int port)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, port);
        var stream = client.GetStream();
        await stream.WriteAsync("hello"u8.ToArray());
        client.Client.Shutdown(SocketShutdown.Send);
        return await new StreamReader(stream).ReadToEndAsync();
    }

    static async Task<string> ReadWebAsync(int port)
    {
        using var http = new HttpClient();
        return await http.GetStringAsync($"http://127.0.0.1:{port}/api/v1/namespaces/default/pods/web");
    }
}
