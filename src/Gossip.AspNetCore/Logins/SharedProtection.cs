using Gossip.Core.Primitives;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Infrastructure;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

/// <summary>
/// ASP.NET's default key store is private to a machine, so the instance's host could not read a login that another host has issued.
/// Unless the app has chosen a store, ASP.NET's cookies and tokens are protected with the cluster key instead. The app's own purposes
/// keep the default store, because their data may be stored, and must outlast a rotation of that key.
/// </summary>
sealed class SharedProtection(IDataProtectionProvider local, IServiceProvider services, string appName) : IDataProtectionProvider
{
    public static void AddTo(IServiceCollection services)
    {
        // The app may add Data Protection later, or never. Adding it here would make every app create a key store.
        var builtIn = new ServiceCollection().AddDataProtection().Services.Single(IsProvider).ImplementationFactory;
        var registered = services.LastOrDefault(IsProvider);
        if (builtIn is null || (registered is not null && registered.ImplementationFactory != builtIn)) return;
        if (registered is not null) services.Remove(registered);
        services.AddSingleton(typeof(IDataProtectionProvider), provider => Create(provider, builtIn)!);
        services.AddOptions<AntiforgeryOptions>().PostConfigure<IServiceProvider>(ShareCookieName);
    }

    public IDataProtector CreateProtector(string purpose)
    {
        var own = local.CreateProtector(purpose);
        var isOfAspNet = purpose.StartsWith("Microsoft.AspNetCore.", StringComparison.Ordinal) || purpose == "SessionMiddleware";
        return isOfAspNet ? new ClusterProtector(services.GetRequiredService<GossipNode>(), [appName, purpose], own) : own;
    }

    static bool IsProvider(ServiceDescriptor service) => !service.IsKeyedService && service.ServiceType == typeof(IDataProtectionProvider);

    /// <summary>Null in an app without Data Protection.</summary>
    static IDataProtectionProvider? Create(IServiceProvider services, Func<IServiceProvider, object> builtIn)
    {
        if (services.GetService<IKeyManager>() is not { } keys) return null;
        var local = (IDataProtectionProvider)builtIn(services);
        var options = services.GetRequiredService<IOptions<KeyManagementOptions>>().Value;
        var hasDefaultStore = keys is XmlKeyManager && options is { XmlRepository: null, XmlEncryptor: null };
        return hasDefaultStore ? new SharedProtection(local, services, AppNameOf(services)) : local;
    }

    /// <summary>Without <c>SetApplicationName</c>, ASP.NET tells apps apart by their directory, which may differ between hosts.</summary>
    static string AppNameOf(IServiceProvider services)
    {
        var name = services.GetRequiredService<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator;
        var isChosen = name != services.GetService<IApplicationDiscriminator>()?.Discriminator?.Trim();
        return (isChosen ? name : services.GetService<IHostEnvironment>()?.ApplicationName) ?? "";
    }

    /// <summary>The default name of the antiforgery cookie depends on that directory too.</summary>
    static void ShareCookieName(AntiforgeryOptions options, IServiceProvider services)
    {
        var prefix = AntiforgeryOptions.DefaultCookiePrefix;
        var isDefault = options.Cookie.Name?.StartsWith(prefix, StringComparison.Ordinal) == true;
        if (isDefault && services.GetService<IDataProtectionProvider>() is SharedProtection)
            options.Cookie.Name = $"{prefix}{StableHash.Of(AppNameOf(services)):x}";
    }
}
