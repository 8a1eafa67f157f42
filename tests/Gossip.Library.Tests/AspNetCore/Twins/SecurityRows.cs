using System.Security.Claims;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>Middleware that knows who the client is, or rejects it.</summary>
static class SecurityRows
{
    public static TwinRow[] All =>
    [
        new("sign-in", client => client.SendEachAsync("POST sign-in/ann", "GET user"), "Set-Cookie: user=<random>", "[ann]"),
        new("sliding cookie", AsAnn("GET user"), "200 OK", "200 OK", "Set-Cookie: user=<random>", "[ann]"),
        new("sign-out", AsAnn("POST sign-out", "GET user"), "Set-Cookie: user=;", "302 Found"),
        new("change of user", AsAnn("POST sign-in/bob", "GET user"), "[bob]"),
        new("challenge", "GET user", "302 Found", "Location: http://app.test/Account/Login") { StartsNothing = true },
        new("forbidden", AsAnn("GET admin"), "302 Found", "AccessDenied") { StartsNothing = true },
        new("bearer token", SendTokenAsync, "[ann]"),
        new("invalid bearer token", "GET api\nAuthorization: Bearer x", "401 Unauthorized", "Bearer") { StartsNothing = true },
        new("antiforgery", client => PostFormAsync(client, "form"), "[hello]"),
        new("no antiforgery token", $"POST form\n{FormType}", "text=hello"u8.ToArray(), "400 Bad Request") { StartsNothing = true },
        new("CORS", "PUT cors\nOrigin: http://friend.test", "Access-Control-Allow-Origin: http://friend.test", "[PUT on owner]"),
        new("CORS with another origin", "PUT cors\nOrigin: http://stranger.test", "200 OK\nContent-Type"),
        new("CORS preflight", "OPTIONS cors\nOrigin: http://friend.test\nAccess-Control-Request-Method: PUT", "204", "Allow-Methods: PUT")
        {
            StartsNothing = true,
        },
        new("cookie policy", "GET cookies", "Kestrel\nSet-Cookie: essential=1; path=/; httponly"),
        new("cookie consent", "GET cookies\nCookie: .AspNet.Consent=yes", "Set-Cookie: optional=1", "Set-Cookie: essential=1"),
        new("session", client => client.SendEachAsync("GET visits", "GET visits"), "[1]", "[2]"),
        new("host filtering", "GET text\nHost: stranger.test", "400 Bad Request", "Invalid Hostname") { StartsNothing = true },
        new("HSTS", "GET https://app.test/rooms/{key}/text", "200 OK", "Strict-Transport-Security: max-age"),
        new("HTTPS redirection", "GET text?https-redirection", "307", "Location: https://app.test/rooms/<key>") { StartsNothing = true },
        new("HTTPS needs no redirection", "GET https://app.test/rooms/{key}/text?https-redirection", "[GET on owner]"),
        new("certificate forwarding", $"GET connection\nX-Client-Cert: {Convert.ToBase64String(TestCertificates.Client.RawData)}",
            "CN=client"),
        new("forwarded headers",
            "GET connection\nX-Forwarded-For: 192.0.2.1\nX-Forwarded-Proto: https\nX-Forwarded-Host: shop.test\nX-Forwarded-Prefix: /shop",
            "https://shop.test/shop/rooms/", "from 192.0.2.1:0"),
        // A second pass would trust the loopback address, and take the next one.
        new("forwarded headers of two proxies", "GET connection\nX-Forwarded-For: 192.0.2.1, 127.0.0.1:9", "from 127.0.0.1:9"),
    ];

    public const string FormType = "Content-Type: application/x-www-form-urlencoded";

    public static void AddServices(IServiceCollection services, string sharedDirectory)
    {
        services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(Path.Combine(sharedDirectory, "keys")));
        services.AddAuthentication("cookie").AddCookie("cookie", options => options.Cookie.Name = "user").AddBearerToken("bearer");
        services.AddAuthorization().AddAntiforgery().AddCors().AddCertificateForwarding(_ => { });
        services.AddDistributedMemoryCache().AddSession(session => session.Cookie.IsEssential = true);
        services.AddHostFiltering(filter => filter.AllowedHosts = ["app.test", "127.0.0.1"]);
        services.AddHttpsRedirection(redirection => redirection.HttpsPort = 443);
    }

    public static void Map(WebApplication app, RouteGroupBuilder room)
    {
        // More than half of this cookie's life is over, so its next use renews it.
        app.MapPost("/unrouted/sign-in", http => http.SignInAsync(User("ann"), new AuthenticationProperties
        {
            IssuedUtc = DateTimeOffset.UtcNow.AddHours(-2),
            ExpiresUtc = DateTimeOffset.UtcNow.AddHours(1),
        }));
        app.MapPost("/unrouted/token", http => http.SignInAsync("bearer", User("ann")));
        app.MapGet("/unrouted/antiforgery", (IAntiforgery tokens, HttpContext http) => tokens.GetAndStoreTokens(http).RequestToken);
        room.MapPost("/sign-in/{name}", (string name, HttpContext http) => http.SignInAsync(User(name)));
        room.MapPost("/sign-out", http => http.SignOutAsync());
        room.MapGet("/user", NameOf).RequireAuthorization();
        room.MapGet("/admin", NameOf).RequireAuthorization(policy => policy.RequireRole("admin"));
        room.MapGet("/api", NameOf).RequireAuthorization(policy => policy.AddAuthenticationSchemes("bearer").RequireAuthenticatedUser());
        room.MapPost("/form", ([FromForm] string text) => text);
        room.MapPut("/cors", TwinHost.Text).RequireCors(cors => cors.WithOrigins("http://friend.test", "http://b.test").AllowAnyMethod());
        room.MapGet("/cookies", (HttpResponse response) =>
        {
            response.Cookies.Append("optional", "1");
            response.Cookies.Append("essential", "1", new CookieOptions { IsEssential = true });
        });
        room.MapGet("/visits", (HttpContext http) =>
        {
            var visits = (http.Session.GetInt32("visits") ?? 0) + 1;
            http.Session.SetInt32("visits", visits);
            return visits;
        });
    }

    public static async Task PostFormAsync(TwinClient client, string target)
    {
        var token = await client.SendAsync("GET /unrouted/antiforgery");
        using var form = new FormUrlEncodedContent([new("text", "hello"), new("__RequestVerificationToken", token)]);
        await client.SendAsync($"POST {target}", form);
    }

    static async Task SendTokenAsync(TwinClient client)
    {
        var tokens = JsonNode.Parse(await client.SendAsync("POST /unrouted/token"))!;
        await client.SendAsync($"GET api\nAuthorization: Bearer {tokens["accessToken"]}");
    }

    static Func<TwinClient, Task> AsAnn(params string[] requests) =>
        client => client.SendEachAsync(["POST /unrouted/sign-in", .. requests]);

    static Task NameOf(HttpContext http) => http.Response.WriteAsync($"{http.User.Identity?.Name}");

    static ClaimsPrincipal User(string name) => new(new ClaimsIdentity([new Claim(ClaimTypes.Name, name)], "test"));
}
