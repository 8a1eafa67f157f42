using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Node.Configuration;

/// <summary>
/// Recognizes the host of a <c>WebApplicationFactory</c>, and tells the test's settings from the app's. It goes by names, because this
/// package does not depend on ASP.NET.
/// </summary>
sealed class FactoryTest(IServiceCollection registered, IConfigurationRoot? configuration, string? app)
{
    const string FactoryAssembly = "Microsoft.AspNetCore.Mvc.Testing";
    const string ServerInterface = "Microsoft.AspNetCore.Hosting.Server.IServer";

    /// <summary>Where <c>UseSetting</c> and <c>AddInMemoryCollection</c> put their values.</summary>
    static readonly string[] TestProviders =
        ["CommandLineConfigurationProvider", "ChainedConfigurationProvider", "MemoryConfigurationProvider"];

    /// <summary>Null for any other host, also for a <c>TestServer</c> that a test has set up itself.</summary>
    public static FactoryTest? Find(IServiceCollection registered, IServiceProvider services)
    {
        if (!RuntimeFeature.IsDynamicCodeSupported) return null;
        if (registered.LastOrDefault(service => service.ServiceType.FullName == ServerInterface) is not { } server) return null;
        var app = services.GetService<IHostEnvironment>()?.ApplicationName;
        var isFromFactory = server.ImplementationFactory is { } create && IsFactory(create.Method.Module.Assembly.GetName());
        return isFromFactory || IsFactoryRunning(app)
            ? new FactoryTest(registered, services.GetService<IConfiguration>() as IConfigurationRoot, app)
            : null;
    }

    /// <summary>Whether the test's configuration has this value, alone or in a list. The app may read it by any key.</summary>
    public bool Sets(string? value) => !string.IsNullOrEmpty(value)
        && Settings().Any(setting => setting.Value == value || setting.Value.Split(',', StringSplitOptions.TrimEntries).Contains(value));

    public bool SetsKey(string option) => Settings().Any(setting => setting.Key.EndsWith(option, StringComparison.OrdinalIgnoreCase));

    /// <summary>The options as the test's own calls of <c>AddGossip</c> and <c>Configure</c> would set them.</summary>
    public GossipOptions OptionsInCode()
    {
        var options = new GossipOptions();
        foreach (var service in registered)
            if (service.ImplementationInstance is ConfigureNamedOptions<GossipOptions> { Action: { } configure } && IsTestCode(configure))
                configure(options);
        return options;
    }

    /// <summary>With <c>UseKestrel</c>, and before .NET 10, the factory registers nothing. It then runs another assembly's Main.</summary>
    static bool IsFactoryRunning(string? app) => app != Assembly.GetEntryAssembly()?.GetName().Name
        && AppDomain.CurrentDomain.GetAssemblies().Any(assembly => IsFactory(assembly.GetName()));

    static bool IsFactory(AssemblyName assembly) => assembly.Name == FactoryAssembly;

    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = "Tests with a WebApplicationFactory are not trimmed.")]
    bool IsTestCode(Delegate code)
    {
        var assembly = code.Method.Module.Assembly;
        return assembly.GetName().Name != app && assembly.GetReferencedAssemblies().Any(IsFactory);
    }

    IEnumerable<(string Key, string Value)> Settings()
    {
        if (configuration is null) yield break;
        foreach (var provider in configuration.Providers.Where(provider => TestProviders.Contains(provider.GetType().Name)))
            foreach (var (key, _) in configuration.AsEnumerable())
                if (provider.TryGet(key, out var value) && value is not null) yield return (key, value);
    }
}
