using System.Security.Claims;
using System.Security.Cryptography;
using Gossip.Node.Sealing;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests;

/// <summary>Hosts with ASP.NET's default key store. Each has its own content root, so they share no payloads through it.</summary>
public sealed class SharedProtectionTests : IDisposable
{
    const string Purpose = "Microsoft.AspNetCore.Test";

    readonly DirectoryInfo root = Directory.CreateTempSubdirectory("gossip-keys-");
    readonly Keyring key = Keyring.Generate();
    readonly List<IDisposable> hosts = [];

    public void Dispose()
    {
        foreach (var host in hosts) host.Dispose();
        root.Delete(recursive: true);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Another_host_reads_a_login_and_uses_the_same_antiforgery_cookie(bool addsGossipFirst)
    {
        var first = CreateHost("first", key, addsGossipFirst: addsGossipFirst);
        var second = CreateHost("second", key);
        var user = new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ada")], "password"));

        var cookie = TicketsOf(first).Protect(new AuthenticationTicket(user, "Cookies"));

        Assert.Equal("ada", TicketsOf(second).Unprotect(cookie)?.Principal.Identity?.Name);
        Assert.Equal(AntiforgeryCookieOf(first), AntiforgeryCookieOf(second));

        static string? AntiforgeryCookieOf(IServiceProvider host) =>
            host.GetRequiredService<IOptions<AntiforgeryOptions>>().Value.Cookie.Name;

        static ISecureDataFormat<AuthenticationTicket> TicketsOf(IServiceProvider host) =>
            host.GetRequiredService<IOptionsMonitor<CookieAuthenticationOptions>>().Get("Cookies").TicketDataFormat;
    }

    [Fact]
    public void A_payload_opens_only_unchanged_and_for_its_key_app_and_purpose()
    {
        var host = CreateHost("first", key);
        var payload = host.GetDataProtector(Purpose, "a").Protect([7]);
        var rotating = CreateHost("second", Keyring.Generate().Then(key));
        Assert.Equal([7], rotating.GetDataProtector(Purpose, "a").Unprotect(payload));

        IDataProtector[] others =
        [
            host.GetDataProtector(Purpose, "b"),
            host.GetDataProtector(Purpose),
            CreateHost("rotated", Keyring.Generate()).GetDataProtector(Purpose, "a"),
            CreateHost("other", key, data => data.SetApplicationName("other")).GetDataProtector(Purpose, "a"),
        ];
        Assert.All(others, other => Assert.ThrowsAny<CryptographicException>(() => other.Unprotect(payload)));
        payload[^1] ^= 1;
        Assert.ThrowsAny<CryptographicException>(() => host.GetDataProtector(Purpose, "a").Unprotect(payload));
    }

    [Fact]
    public void The_default_store_still_opens_its_payloads_and_keeps_the_apps_own_purposes()
    {
        var host = CreateHost("first", key);
        // A user without a home directory has a store in memory.
        var plain = CreateHost("first", keyring: null, data => data.Services.AddSingleton(host.GetRequiredService<IKeyManager>()));

        Assert.Equal("ada", host.GetDataProtector(Purpose).Unprotect(plain.GetDataProtector(Purpose).Protect("ada")));
        Assert.Equal("card", plain.GetDataProtector("stored").Unprotect(host.GetDataProtector("stored").Protect("card")));
    }

    [Fact]
    public void A_store_that_the_app_chose_is_used()
    {
        var host = CreateHost("first", key, UseStore);
        var plain = CreateHost("second", keyring: null, UseStore);

        Assert.Equal("ada", plain.GetDataProtector(Purpose).Unprotect(host.GetDataProtector(Purpose).Protect("ada")));

        void UseStore(IDataProtectionBuilder data) => data.SetApplicationName("shop").PersistKeysToFileSystem(root);
    }

    [Fact]
    public void An_app_without_Data_Protection_gets_none()
    {
        using var services = new ServiceCollection().AddGossip(_ => { }).BuildServiceProvider();

        Assert.Null(services.GetService<IDataProtectionProvider>());
    }

    IServiceProvider CreateHost(
        string name, Keyring? keyring, Action<IDataProtectionBuilder>? configure = null, bool addsGossipFirst = true)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = root.CreateSubdirectory(name).FullName });
        builder.WebHost.UseKestrelCore();
        if (addsGossipFirst) AddGossip();
        builder.Services.AddAntiforgery().AddAuthentication().AddCookie();
        configure?.Invoke(builder.Services.AddDataProtection());
        if (!addsGossipFirst) AddGossip();
        var app = builder.Build();
        hosts.Add(app);
        return app.Services;

        void AddGossip()
        {
            if (keyring is not null) builder.Services.AddGossip(gossip => gossip.Keyring = keyring);
        }
    }
}
