using System.Diagnostics;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs examples/BankAccount as a user does.</summary>
public sealed class BankAccountTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-accounts-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task The_bank_account_example_keeps_its_total_and_rejects_an_overdraft()
    {
        var text = await Example.RunAsync("BankAccount", [], TimeSpan.FromMinutes(4));
        Assert.Contains("cannot pay 10000", text, StringComparison.Ordinal);
        Assert.Contains("The accounts hold 6000 credits.", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_bank_account_example_keeps_its_total_through_kills()
    {
        var patience = TimeSpan.FromMinutes(4);
        foreach (var transfers in new[] { 2, 9 })
        {
            using var bank = Process.Start(new ProcessStartInfo("dotnet", [Example.Dll("BankAccount"), _folder]) { RedirectStandardOutput = true })!;
            try
            {
                for (var i = 0; i < transfers; i++) Assert.NotNull(await bank.StandardOutput.ReadLineAsync().WaitAsync(patience));
            }
            finally
            {
                bank.Kill();
                await bank.WaitForExitAsync();
            }
        }

        Assert.NotEmpty(Directory.EnumerateFileSystemEntries(_folder));
        Assert.Contains("The accounts hold 6000 credits.", await Example.RunAsync("BankAccount", [_folder], patience), StringComparison.Ordinal);
    }
}
