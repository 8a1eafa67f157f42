using Gossip.Node.Links;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Primitives;

namespace Gossip.AspNetCore;

/// <summary>
/// What a host tells those that forward requests to it: its application name, and a hash of its code and settings. One build with
/// the same settings makes the same checks, so only then may a host leave them to another. Thread-safe.
/// </summary>
sealed class AppIdentity : IDisposable
{
    /// <summary>Ends the identity of a host without an HTTPS port, whose <c>UseHttpsRedirection</c> lets all requests pass.</summary>
    const char LacksHttpsPortMark = '!';

    /// <summary>Read at the start, because a deploy may replace the files of a process that still runs.</summary>
    readonly string build = AppBuild.Id;

    readonly GossipNode node;
    readonly IServiceProvider services;
    readonly IConfiguration? configuration;
    readonly IDisposable? onReload;
    volatile Lazy<string> current;

    public AppIdentity(GossipNode node, IServiceProvider services)
    {
        this.node = node;
        this.services = services;
        configuration = services.GetService<IConfiguration>();
        current = new(Compute);
        if (configuration is not null) onReload = ChangeToken.OnChange(configuration.GetReloadToken, OnReload);
    }

    public string Value => current.Value;

    public static bool LacksHttpsPort(string identity) => identity.EndsWith(LacksHttpsPortMark);

    public bool HasSameName(string other) => NameIn(other).SequenceEqual(NameIn(Value));

    public bool HasSameSettings(string other) =>
        other.AsSpan().TrimEnd(LacksHttpsPortMark).SequenceEqual(Value.AsSpan().TrimEnd(LacksHttpsPortMark));

    public void Dispose() => onReload?.Dispose();

    static ReadOnlySpan<char> NameIn(string identity) => identity.AsSpan(0, identity.LastIndexOf(' '));

    string Compute()
    {
        var environment = services.GetService<IHostEnvironment>();
        var settings = AppSettings.Hash(environment?.EnvironmentName, configuration, Environment.GetCommandLineArgs().AsSpan(1));
        var identity = $"{environment?.ApplicationName} {build}{settings}";
        return HttpsRedirect.FindPort(services) is null ? identity + LacksHttpsPortMark : identity;
    }

    void OnReload()
    {
        var previous = current;
        current = new(Compute);
        // Other hosts learn the identity when they connect.
        var isUnchanged = previous.IsValueCreated && previous.Value == Value;
        if (!isUnchanged) node.Current?.Features.Get<IncomingLinks>().Reconnect();
    }
}
