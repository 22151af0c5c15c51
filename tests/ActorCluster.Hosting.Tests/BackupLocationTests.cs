namespace ActorCluster.Hosting.Tests;

/// <summary>Tests the setting BackupTo in an application that has no package for cloud storage.</summary>
public sealed class BackupLocationTests
{
    [Theory]
    [InlineData("s3:/bucket/shop", "needs ://")]
    [InlineData("s3//bucket/shop", "needs ://")]
    [InlineData("nas.example:/backups", "must be mounted")]
    [InlineData("${BACKUP_URL}", "not expanded")]
    [InlineData("/mnt/$(SHOP)", "not expanded")]
    [InlineData("s3://{{ .Values.bucket }}/shop", "not expanded")]
    [InlineData("None", "write ./None")]
    [InlineData("\"/mnt/backups\"", "quotes")]
    [InlineData("~/backups", "shell")]
    [InlineData("ftp://localhost/folder?sig=secret", "no backup package")]
    [InlineData("s3://backups/shop", "package ActorCluster.S3")]
    [InlineData("http://127.0.0.1:10000/account/backups?sig=secret", "package ActorCluster.AzureBlobs")]
    [InlineData("AccountName=shop;SharedAccessSignature=sig=secret", "AZURE_STORAGE_CONNECTION_STRING")]
    [InlineData("data/backups", "outside the data directory")]
    public void An_unusable_location_is_rejected(string place, string expected)
    {
        var options = new ActorClusterOptions { DataDirectory = "data", BackupTo = place };

        var error = Assert.Throws<ActorClusterOptionsException>(() => new ClusterNode(options, new()));

        Assert.Contains(expected, error.Problems.Single(problem => problem.Field == "BackupTo").Allowed, StringComparison.Ordinal);
        Assert.DoesNotContain("sig=", error.Message, StringComparison.Ordinal);
    }
}
