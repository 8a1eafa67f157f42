using System.Diagnostics.CodeAnalysis;
using Gossip.Node;
using Gossip.Node.Singletons;

namespace Gossip;

/// <summary>Declares singletons.</summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "T cannot be inferred, so no call fits both overloads.")]
public static class SingletonDeclarations
{
    /// <summary>
    /// Runs a delegate on one host at a time, of those that declare it and meet its placement options. The same name again replaces the
    /// earlier one.
    /// </summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="run">As <see cref="ISingleton.RunAsync"/>.</param>
    public static GossipOptions AddSingleton(
        this GossipOptions options, string name, Func<SingletonContext, CancellationToken, Task> run,
        Action<SingletonOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(run);
        var placement = new SingletonOptions();
        configure?.Invoke(placement);
        options.Singletons[name] = new Singleton(name, placement, run);
        return options;
    }

    /// <summary>Runs a class on one host at a time, of those that declare it and meet its placement options.</summary>
    /// <param name="name">A DNS label; null for the class's name in kebab case.</param>
    public static GossipOptions AddSingleton<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this GossipOptions options, string? name = null, Action<SingletonOptions>? configure = null) where T : class, ISingleton =>
        options.AddSingleton(name ?? MachineFacts.ToLabel(GossipOptions.NameOf(typeof(T))),
            (context, stop) => HostApp.CallAsync<T>(context.Services, singleton => singleton.RunAsync(context, stop)), configure);
}
