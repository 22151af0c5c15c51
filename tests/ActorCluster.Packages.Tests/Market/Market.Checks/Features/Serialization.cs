namespace Market.Checks;

/// <summary>Checks private fields, derived types, comparers and a registered converter: docs/guides/serialization.md.</summary>
sealed class Serialization : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        Note[] notes = [new Priced(new Sku("b-1"), new Money(9.95m, Currency.Euro)), new Text("Grüße")];
        var first = await Grains.Notes(id).Add(notes[0], "work");
        await Caller.Repair.DeactivateAsync("notes", id, ct);
        var second = await Grains.Notes(id).Add(notes[1], "WORK");

        Assert.Equal(notes, second.Notes);
        Assert.Equal((first.Id, 2, null), (second.Id, second.Tags["Work"], second.Draft));
    }
}
