using Gossip.Volumes.Backups;

namespace Gossip.Volumes.Tests.Backups;

public sealed class BackupSettingsTests
{
    static readonly BackupSettings Valid = new(new Dictionary<string, string>
    {
        ["repository"] = "s3:http://127.0.0.1:8333/bucket/path",
        ["password"] = "hunter2",
        ["AWS_ACCESS_KEY_ID"] = "id",
        ["AWS_SECRET_ACCESS_KEY"] = "hunter2",
        ["AWS_SESSION_TOKEN"] = "hunter2",
        ["keep-daily"] = "7",
    });

    [Theory]
    [InlineData("repository", "rclone:remote:path", "absolute path")]
    [InlineData("repository", "sftp:host:/path", "absolute path")]
    [InlineData("repository", "--password-command=true", "absolute path")]
    [InlineData("repository", "s3:https://user:hunter2@127.0.0.1/bucket", "no user or password")]
    [InlineData("repository", "s3:https://127.0.0.1", "BUCKET")]
    [InlineData("RESTIC_PASSWORD_COMMAND", "hunter2", "not a setting")]
    [InlineData("LD_PRELOAD", "hunter2", "not a setting")]
    [InlineData("AWS_SECRET_ACCESS_KEY", "", "S3 needs")]
    [InlineData("password", "", "--password-file")]
    [InlineData("password", "hunter2\nmore", "one line")]
    [InlineData("schedule", "0 0 30 2 *", "not a schedule")]
    [InlineData("keep-daily", "-1", "must be a number")]
    [InlineData("keep-daily", "0", "keeps nothing")]
    public void What_could_run_a_command_or_lose_backups_is_rejected(string key, string value, string expected)
    {
        Assert.Null(Valid.Problem());
        var problem = Valid.With(key, value).Problem();
        Assert.Contains(expected, problem);
        Assert.DoesNotContain("hunter2", problem);
    }

    [Fact]
    public void Given_credentials_and_retention_replace_the_saved_ones_whole()
    {
        var merged = new BackupSettings([new("AWS_ACCESS_KEY_ID", "new"), new("keep-last", "2")]).Over(Valid);

        Assert.Equal(["AWS_ACCESS_KEY_ID", "keep-last", "password", "repository"], merged.ToJson().Select(one => one.Key));
    }
}
