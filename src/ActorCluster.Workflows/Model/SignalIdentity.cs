using System.Text;
using ActorCluster.Calls;

namespace ActorCluster.Workflows;

/// <summary>Distinguishes the signals of one type from those of its namesakes, with the discriminator that events have.</summary>
sealed class SignalIdentity(Type type)
{
    string[]? _namesakes;

    /// <summary>Gets the whitespace that follows the JSON. It is empty for a type with an explicit wire name, which is unambiguous.</summary>
    public string Discriminator { get; } = type.IsDefined(typeof(WireNameAttribute), inherit: true) ? "" : TextOf(EventDiscriminator.Of(type));

    /// <summary>Returns the discriminator in the value of a signal, which is empty if a user or release 0.4.0 has sent it.</summary>
    public static string DiscriminatorIn(string value) => Encoding.UTF8.GetString(EventDiscriminator.In(Encoding.UTF8.GetBytes(value)));

    /// <summary>If the sender's type does not exist in this process, it is taken to be this type before or after a move.</summary>
    public bool Accepts(string value)
    {
        var sent = DiscriminatorIn(value);
        if (Discriminator.Length == 0 || sent.Length == 0 || sent == Discriminator) return true;
        _namesakes ??= [.. EventDiscriminator.OfNamesakes(type).Select(TextOf).Except(Copies().Select(EventDiscriminator.Of).Select(TextOf))];
        return !_namesakes.Contains(sent);
    }

    static string TextOf(byte[] discriminator) => Encoding.UTF8.GetString(discriminator);

    IEnumerable<Type> Copies() =>
        Namesakes.Of(type).Select(name => type.Assembly.GetType(name)).OfType<Type>().Where(other => WorkflowType.AreCopies(type, other));
}
