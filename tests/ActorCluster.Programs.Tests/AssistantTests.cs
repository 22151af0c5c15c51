using System.Diagnostics;
using ActorCluster.Testing.Commands;

namespace Programs;

/// <summary>Talks to examples/Assistant, whose model is scripted, and kills it after each exchange.</summary>
public sealed class AssistantTests : IDisposable
{
    readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("actorcluster-assistant-");
    readonly string _address = Ports.TakeAddress();

    [Fact]
    public async Task The_conversation_and_its_open_approval_survive_a_kill()
    {
        await TalkAndKillAsync(
            "How can I help?",
            "> Please refund order 17",
            "Approve Refund(17)? (yes/no)");
        await TalkAndKillAsync(
            "Approve Refund(17)? (yes/no)",
            "> maybe",
            "Approve Refund(17)? (yes/no)",
            "> yes",
            "Order 17 is refunded.");
        await TalkAndKillAsync(
            "Order 17 is refunded.",
            "> Please refund order 18",
            "Approve Refund(18)? (yes/no)",
            "> no",
            "Tool call invocation was rejected by the approver and must not be retried.",
            "> List my refunds",
            "Refunded orders: 17",
            "> Hello",
            "Your first message was: Please refund order 17");
    }

    public void Dispose() => _data.Delete(recursive: true);

    /// <summary>Types the lines that begin with a prompt, and expects the others.</summary>
    async Task TalkAndKillAsync(params string[] dialog)
    {
        string[] arguments = [Example.Dll("Assistant"), "--data", _data.FullName, "--listen", _address];
        using var process = Process.Start(new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true })!;
        try
        {
            foreach (var line in dialog)
            {
                if (line.StartsWith('>')) await process.StandardInput.WriteLineAsync(line[2..]);
                else Assert.Equal(line, await process.StandardOutput.ReadLineAsync(Soon));
            }
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync(Soon);
        }
    }
}
