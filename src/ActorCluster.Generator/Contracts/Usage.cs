namespace ActorCluster.Generator.Contracts;

/// <summary>Where a type is used, which determines how it can change.</summary>
/// <param name="IsStored">Whether unknown properties are preserved.</param>
/// <param name="CanWiden">Whether the type can gain values. An old caller could not read them in a result.</param>
/// <param name="Alternative">The way to make any change to the type.</param>
sealed record Usage(bool IsStored, bool CanWiden, string Alternative)
{
    public static readonly Usage Argument = new(IsStored: false, CanWiden: true, "add a method that takes a new type");
    public static readonly Usage Result = new(IsStored: false, CanWiden: false, "add a method that returns a new type");
    public static readonly Usage Item = new(IsStored: true, CanWiden: true, "move the items to a collection with a new name and type");
    public static readonly Usage TableItem = Item with { Alternative = "move the items to a table with a new name and type" };
    public static readonly Usage Event = new(IsStored: false, CanWiden: true, "add an event with a new name");
    public static readonly Usage PastEvent = Event with { IsStored = true };

    public static Usage State(string kind, uint version) =>
        new(IsStored: true, CanWiden: true, $"convert the state of '{kind}' with StateVersion = {version + 1} and Migrate in its GrainKindOptions");
}
