using System.Globalization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.CookiePolicy;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.AspNetCore.Rewrite;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>Every middleware of the shared framework. Each one after routing is entered in the request's journal.</summary>
sealed class TwinPipeline(WebApplication app, bool hasExplicitRouting)
{
    bool isAfterRouting;

    public void Build()
    {
        app.Use(Journal.TrackAsync);
        // Outside a branch, UsePathBase does the routing itself, which would leave nothing before UseRouting.
        if (hasExplicitRouting) app.UseWhen(_ => true, AddPathChanges);
        else AddPathChanges(app);
        isAfterRouting = !hasExplicitRouting;
        AddErrorHandling();
        AddEarlyMiddleware();
        if (hasExplicitRouting) app.UseRouting();
        isAfterRouting = true;
        AddLateMiddleware();
    }

    static void AddPathChanges(IApplicationBuilder branch)
    {
        branch.UsePathBase("/base");
        branch.UseRewriter(new RewriteOptions().AddRewrite("^old/(.*)", "rooms/$1", true).AddRedirect("^moved/(.*)", "rooms/$1"));
    }

    void AddErrorHandling()
    {
        // Re-execution does not route again inside UseWhen, so these two are always there, and the query turns them on.
        Counted("exception-handler").UseExceptionHandler("/error");
        app.Map("/error", (HttpContext http) =>
        {
            var error = http.Features.GetRequiredFeature<IExceptionHandlerFeature>().Error;
            return http.Request.Query.ContainsKey("exception-handler") ? $"handled {error.Message}" : throw error;
        });
        Counted("status-re-execution").UseStatusCodePagesWithReExecute("/status-page/{0}");
        app.Map("/status-page/{code}", (int code, HttpContext http) =>
            $"page {code} for {http.Features.GetRequiredFeature<IStatusCodeReExecuteFeature>().OriginalPath}");
        app.Use(async (http, next) =>
        {
            var isReExecuted = http.Request.Path == "/error" || http.Request.Path.StartsWithSegments("/status-page");
            if (isReExecuted) await Journal.AddAsync(http, "re-executed");
            http.Features.Get<IStatusCodePagesFeature>()?.Enabled = http.Request.Query.ContainsKey("status-re-execution");
            await next(http);
        });
        Optional("status-pages", branch => branch.UseStatusCodePages());
        Optional("developer-page", branch => branch.UseDeveloperExceptionPage());
    }

    void AddEarlyMiddleware()
    {
        Counted("host-filtering").UseHostFiltering();
        Counted("forwarded-headers").UseForwardedHeaders(new() { ForwardedHeaders = ForwardedHeaders.All });
        Counted("certificate-forwarding").UseCertificateForwarding();
        Counted("hsts").UseHsts();
        Optional("https-redirection", branch => branch.UseHttpsRedirection());
        Counted("compression").UseResponseCompression();
        Optional("unlimited", branch => branch.Use(FirstPassRows.RaiseLimitAsync));
        Counted("decompression").UseRequestDecompression();
        Counted("method-override").UseHttpMethodOverride();
        Optional("method-field", branch => branch.UseHttpMethodOverride(new() { FormFieldName = "_method" }));
        Counted("file-server").UseFileServer(new FileServerOptions
        {
            FileProvider = app.Environment.ContentRootFileProvider,
            EnableDirectoryBrowsing = true,
        });
        Optional("welcome-page", branch => branch.UseWelcomePage());
        Counted("cookie-policy").UseCookiePolicy(new() { HttpOnly = HttpOnlyPolicy.Always, CheckConsentNeeded = _ => true });
        Optional("localization", branch => branch.UseRequestLocalization(localization =>
        {
            localization.SupportedUICultures = [new French()];
            localization.ApplyCurrentCultureToResponseHeaders = true;
        }));
        Optional("early-websockets", branch => branch.UseWebSockets());
        Optional("wrap", branch => branch.Use(WrapResponseAsync));
        Optional("stamp", branch => branch.Use(StampAsync));
        Optional("peek", branch => branch.Use(PeekAsync));
        Optional("buffer", branch => branch.Use(FirstPassRows.BufferAsync));
        Optional("early-logging", branch => branch.UseHttpLogging());
        Optional("prefix", branch => branch.Use(FirstPassRows.PrefixAsync));
        Optional("lock", branch => branch.Use(FirstPassRows.LockAsync));
    }

    void AddLateMiddleware()
    {
        Optional("http-logging", branch => branch.UseHttpLogging());
        Optional("w3c-logging", branch => branch.UseW3CLogging());
        Counted("timeouts").UseRequestTimeouts();
        Counted("rate-limiter").UseRateLimiter();
        Counted("cors").UseCors();
        Counted("authentication").UseAuthentication();
        Counted("authorization").UseAuthorization();
        Counted("antiforgery").UseAntiforgery();
        Counted("session").UseSession();
        Optional("response-caching", branch => branch.UseResponseCaching());
        Counted("output-cache").UseOutputCache();
        Counted("websockets").UseWebSockets(new() { AllowedOrigins = { "http://friend.test" } });
        Counted("endpoint");
    }

    IApplicationBuilder Counted(string name, IApplicationBuilder? branch = null)
    {
        branch ??= app;
        if (!isAfterRouting) return branch;
        return branch.Use(async (http, next) =>
        {
            await Journal.AddAsync(http, name);
            await next(http);
        });
    }

    /// <summary>Middleware that would hide what other rows test. It runs if the query has its name.</summary>
    void Optional(string name, Action<IApplicationBuilder> use) =>
        app.UseWhen(http => http.Request.Query.ContainsKey(name), branch => use(Counted(name, branch)));

    static async Task WrapResponseAsync(HttpContext http, RequestDelegate next)
    {
        var original = http.Response.Body;
        using var buffer = new MemoryStream();
        http.Response.Body = buffer;
        await next(http);
        http.Response.Body = original;
        byte[] wrapped = [.. "<b>"u8, .. buffer.ToArray(), .. "</b>"u8];
        http.Response.ContentLength = wrapped.Length;
        http.Response.Headers.Append("wrapped", "yes");
        await original.WriteAsync(wrapped);
    }

    /// <summary>Appends, so that a second pass shows.</summary>
    static Task StampAsync(HttpContext http, RequestDelegate next)
    {
        http.Request.Headers.Append("stamp", "request");
        http.Response.Headers.Append("stamp", "before");
        http.Response.OnStarting(() =>
        {
            http.Response.Headers.Append("stamp", "starting");
            return Task.CompletedTask;
        });
        return next(http);
    }

    static async Task PeekAsync(HttpContext http, RequestDelegate next)
    {
        http.Request.EnableBuffering();
        await http.Request.Body.ReadExactlyAsync(new byte[100]);
        http.Request.Body.Position = 0;
        await next(http);
    }

    /// <summary>With invariant globalization, there is no culture to look up.</summary>
    sealed class French() : CultureInfo("")
    {
        public override string Name => "fr";
    }
}
