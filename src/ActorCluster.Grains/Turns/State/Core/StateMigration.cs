using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>Converts a state from one version to the next.</summary>
/// <param name="From">The version that it converts.</param>
/// <param name="Result">The type of the converted state.</param>
/// <param name="Convert">Converts the bytes of a grain class.</param>
/// <param name="Revert">Converts them back, or is null.</param>
/// <param name="Previous">The conversion of the version before, or null.</param>
sealed record StateMigration(
    uint From, Type Result, Func<Type, ByteString, ByteString> Convert, Func<Type, ByteString, ByteString>? Revert, StateMigration? Previous)
{
    public static StateMigration After<TOld, TNew>(StateMigration? previous, uint version, Func<TOld, TNew> convert, Func<TNew, TOld>? revert)
        where TOld : class
        where TNew : class
    {
        ArgumentNullException.ThrowIfNull(convert);
        if (previous is not null && (previous.From + 1 != version || previous.Result != typeof(TOld)))
            throw new ArgumentException(
                $"The migration converts {typeof(TOld).Name} of version {version}; expected {previous.Result.Name} of version {previous.From + 1}.",
                nameof(version));
        var back = revert is null ? null : OfBytes(revert, $"the migration back to version {version}");
        return new StateMigration(version, typeof(TNew), OfBytes(convert, $"the migration from version {version}"), back, previous);
    }

    public StateMigration? Find(uint version) => version == From ? this : Previous?.Find(version);

    static Func<Type, ByteString, ByteString> OfBytes<TFrom, TTo>(Func<TFrom, TTo> convert, string name)
        where TFrom : class
        where TTo : class => (grain, bytes) =>
    {
        var stored = ValueCodec.Of<TFrom>(grain).Decode(bytes);
        if (JsonCodec.NamesIn(stored.Unknown).FirstOrDefault() is { } lost)
        {
            throw new InvalidDataException($"{name} would lose '{lost}'; declare it in {typeof(TFrom).Name}")
                .At($"a property that {typeof(TFrom).Name} does not declare");
        }

        var converted = stored.Value is TFrom state ? convert(state) : null;
        if (converted is null) throw new InvalidDataException($"{name} returned null");
        return ValueCodec.Of<TTo>(grain).Write(new Decoded(converted, null));
    };
}
