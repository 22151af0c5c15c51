using System.Text;

namespace Market.Checks;

/// <summary>Checks that an imported state of each version is converted once: docs/guides/versioning.md#state-migration.</summary>
sealed class StateMigration : Check
{
    public override int Runs => 3;

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        string[] states = ["""{"Dollars":7}""", """{"Cents":700}""", """{"Balance":{"Amount":7,"Currency":0}}"""];
        var lines = states.Select((state, version) => $$"""{"identity":"{{id}}/{{version}}","stateVersion":{{version}},"state":{{state}}}""");
        using var export = new MemoryStream(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        Assert.Equal(states.Length, (await Caller.Transfer.ImportAsync("wallet", export, ct: ct)).Created);

        for (var version = 0u; version < states.Length; version++)
        {
            var owner = $"{id}/{version}";
            Assert.Equal(version, (await Caller.Repair.InspectAsync("wallet", owner, ct)).StateVersion);
            Assert.Equal(new Money(7, Currency.Dollar), await Grains.Wallet(owner).Balance());
            Assert.Equal(new Money(7.5m, Currency.Dollar), await Grains.Wallet(owner).Add(0.5m));
            Assert.Equal(2u, (await Caller.Repair.InspectAsync("wallet", owner, ct)).StateVersion);
            await Caller.Repair.DeactivateAsync("wallet", owner, ct);
            Assert.Equal(new Money(7.5m, Currency.Dollar), await Grains.Wallet(owner).Balance());
        }
    }
}
