using Microsoft.Extensions.Options;

namespace Gossip.Node.Features;

/// <summary>Reads the generic host's shutdown timeout.</summary>
static class HostTimeout
{
    const string HostOptions = "Microsoft.Extensions.Hosting.HostOptions, Microsoft.Extensions.Hosting";
    const string Accessor = $"Microsoft.Extensions.Options.IOptions`1[[{HostOptions}]], Microsoft.Extensions.Options";

    /// <summary>By name, because a reference would force our version of the generic host, and its many packages, on every app.</summary>
    public static TimeSpan? Of(IServiceProvider? services) =>
        Type.GetType(Accessor) is { } accessor && services?.GetService(accessor) is IOptions<object> options
            ? Type.GetType(HostOptions)?.GetProperty("ShutdownTimeout")?.GetValue(options.Value) as TimeSpan?
            : null;
}
