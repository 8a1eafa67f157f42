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
        new("creates a pod", "create -f -", "created", Web),
        new("reads a log", "logs web", "^one\ntwo\n$"),
        new("follows a log", "logs -f web", "^one\ntwo\n$"),
        new("runs a command in a pod", "exec web -- echo said", "^said\n$"),
        new("types into a command", "exec -i web -- cat", "^typed$", "typed"),
        new("attaches to a container", "attach web", "attached"),
        new("copies a file into a pod", "cp note web:came", "^$"),
        new("copies a file out of a pod", "cp web:came back", "^(tar: .*\n)?$"),
        new("forwards a port", $"port-forward pod/web :{Port.Number}", "^hello$") { Ask = EchoAsync },
        new("serves the API as a proxy", "proxy --port=0", "\"name\": ?\"web\"")
        {
            Ask = ReadWebAsync, Note = "this one passes on the Host that it is asked by, which is refused for the sake of browsers",
        },
        new("tells what pods use", "top pods", @"web\s+\d+m\s+3Mi"),
        new("tells what nodes use", "top nodes", @"n\d\s+\d+m\s+\d+%\s+[369]Mi"),
        new("lists events", "get events", "web"),
        new("lists the events of one object", "events --for pod/web", "web") { Since = "1.27" },
        new("debugs a pod by a copy of it", "debug web --copy-to=copied --container=main -- it", "^$"),
        new("debugs a pod by another container in it", "debug web --image=tool --container=tool --attach -- it", "attached"),
        new("rolls out", "apply -f -", "created", Api),
        new("waits for pods", "rollout status deployment/api --timeout=30s", "successfully rolled out"),
        new("reads the logs that a label chooses", "logs -l app=api --prefix", @"\[pod/api-\S+/main\] two"),
        new("rolls out a change", "set env deployment/api A=1", "updated"),
        new("waits for the change", "rollout status deployment/api --timeout=30s", "successfully rolled out"),
        new("tells the history of rollouts", "rollout history deployment/api", @"1\s+<none>\n2\s+<none>"),
        new("undoes a rollout", "rollout undo deployment/api", "rolled back"),
        new("pauses rollouts", "rollout pause deployment/api", "paused"),
        new("resumes rollouts", "rollout resume deployment/api", "resumed"),
        new("restarts a workload", "rollout restart deployment/api", "restarted"),
        new("asks whether one may", "auth can-i create pods", "yes"),
        new("lists what one may", "auth can-i --list", @"\*\.\*"),
        new("asks who one is", "auth whoami", "Username") { Since = "1.27" },
        new("reconciles roles", "auth reconcile -f -", "reconciled", Roles),
        new("shows its own configuration", "config view", "kind: Config"),
        new("tells where the cluster is", "cluster-info", "control plane"),
        new("lists versions of the API", "api-versions", "apps/v1\n"),
        new("asks for a path", "get --raw /readyz", "ok"),
        new("creates what is to be edited", "create -f -", "created", Settings),
        new("edits an object", "edit configmap edited", "edited"),
        new("drains a node", "drain n1 --ignore-daemonsets --delete-emptydir-data --force --grace-period=1 --timeout=30s",
            "node/n1 (drained|evicted)"),
        new("takes a node back", "uncordon n1", "uncordoned"),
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
