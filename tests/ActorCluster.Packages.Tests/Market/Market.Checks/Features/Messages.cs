namespace Market.Checks;

/// <summary>Checks sent messages and one-way calls: docs/guides/messages.md#one-way-messages.</summary>
sealed class Messages : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var (mailer, reader) = (Grains.Mailer($"{id}/mailer"), Grains.Member(id));
        await mailer.Mail(reader, ["a", "b", "c"]);
        mailer.Forward(reader, "d");
        await Eventually(async () => Assert.Equal<string>(["a", "b", "c", "d"], await Grains.Inbox(id).Read()));
    }
}
