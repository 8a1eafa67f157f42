using System.Collections.Immutable;
using Gossip.Node;
using Gossip.Node.Cluster;
using Gossip.Node.Queues;
using Gossip.Testing.Machines;
using Gossip.Testing.Pods;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;

namespace Gossip.Testing;

/// <summary>Moves an app into its sandbox. Whatever this does not name stays as the app configured it.</summary>
/// <param name="disk">Kept across restarts. An app with temporary data does not get it.</param>
sealed class HostSetup(TestHost host, Sandbox sandbox, Keyring keyring, string[] seeds, MemoryDisk disk, MemoryDisk temporaryDisk)
{
    public void Apply(IServiceCollection services)
    {
        if (services.All(service => service.ServiceType != typeof(GossipNode)))
            throw new InvalidOperationException($"{host.Name} has no node. Call AddGossip on its services.");
        services.RemoveAll<TimeProvider>().AddSingleton(sandbox.AppTime);
        services.Configure<GossipOptions>(options => options.IsolateInTests = false); // The sandbox isolates, and keeps DataFolder.
        services.PostConfigure<GossipOptions>(Apply);
        if (services.Any(service => service.ServiceType == typeof(IServer)))
            services.RemoveAll<IServer>().AddSingleton<IServer, TestServer>();
        services.ConfigureAll<HttpClientFactoryOptions>(options => options.HttpMessageHandlerBuilderActions.Add(Apply));
    }

    void Apply(HttpMessageHandlerBuilder handlers)
    {
        if (handlers.PrimaryHandler is SocketsHttpHandler { ConnectCallback.Target: ClusterDialer } sockets)
            sockets.ConnectCallback = (_, _) =>
                throw new NotSupportedException("GossipHttp.CreateHandler needs sockets. In a test cluster, use AddGossipDiscovery.");
        handlers.PrimaryHandler = new MemoryHttp(host, sandbox.Time) { InnerHandler = handlers.PrimaryHandler };
    }

    void Apply(GossipOptions options)
    {
        options.TemporaryData = options.HasTemporaryData; // It may follow from the key, which is replaced here.
        (options.Sandbox, options.Name, options.Keyring) = (sandbox, host.Name, keyring);
        sandbox.Timings = options.Timings;
        sandbox.Store = options.HasTemporaryData ? temporaryDisk : disk;
        sandbox.Http = new MemoryHttp(host, sandbox.Time);
        options.SeedSource = null;
        options.Seeds.Clear();
        foreach (var seed in seeds) options.Seeds.Add(seed);

        // A test must not start processes or containers, or change the machine's network.
        var classes = ScriptedRuntime.ClassesOf(options);
        options.Runtimes.Clear();
        if (!classes.IsEmpty) options.Runtimes.Add(_ => CreateRuntime(options, classes));
        (options.RunProcesses, options.Docker, options.Podman, options.Network) = (false, null, null, null);

        // What fits on a host must not depend on the machine that runs the test.
        var machine = MachineFacts.Resources();
        if (options.Resources.Cpu == machine.Cpu && options.Resources.Memory == machine.Memory)
            options.Resources = options.Resources with { Cpu = new MilliCpu(8000), Memory = new Bytes(32L << 30) };
    }

    ScriptedRuntime CreateRuntime(GossipOptions options, ImmutableArray<string> classes)
    {
        host.Pods.Json = new QueueJson(options.Queues.Json);
        return new ScriptedRuntime(host.Pods, classes);
    }
}
