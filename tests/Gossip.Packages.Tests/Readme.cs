namespace Gossip.Packages.Tests;

/// <summary>The library example of README.md.</summary>
static class Readme
{
    const string Fence = "```";
    const string Web = "WebApplication.CreateBuilder(args)", Console = "Host.CreateApplicationBuilder(args)";

    /// <summary>As it stands: for an ASP.NET app.</summary>
    public static string WebProgram { get; } = Program();

    /// <summary>With the other builder that the comment beside it names.</summary>
    public static string ConsoleProgram { get; } = WebProgram.Replace($"= {Web}", $"= {Console}", StringComparison.Ordinal);

    // The first C# block of its section.
    static string Program()
    {
        var block = File.ReadLines(Path.Combine(Repository.Root, "README.md"))
            .SkipWhile(each => each != "## Use it as a library")
            .SkipWhile(each => each != $"{Fence}csharp")
            .Skip(1)
            .TakeWhile(each => each != Fence);
        var program = string.Join("\n", block);
        Assert.Contains($"= {Web}", program, StringComparison.Ordinal);
        return program;
    }
}
