namespace EdgeControlPlane;

/// <summary>
/// An expression that selects nodes, such as <c>region=='tokyo' &amp;&amp; (tier!='small' || !gpu=='')</c>. It can test <c>id</c>, <c>name</c>,
/// <c>region</c> and a node's labels. A missing label is the empty string.
/// </summary>
public sealed class PopSelector
{
    public const int MaxLength = 500;

    readonly Func<IReadOnlyDictionary<string, string>, bool> _matches;

    PopSelector(Func<IReadOnlyDictionary<string, string>, bool> matches) => _matches = matches;

    /// <summary>Parses a selector. A null or empty selector matches all nodes.</summary>
    /// <exception cref="FormatException">The selector is invalid; the message gives the position.</exception>
    public static PopSelector Parse(string? text)
    {
        if (string.IsNullOrWhiteSpace(text)) return new PopSelector(_ => true);
        if (text.Length > MaxLength) throw new FormatException($"has {text.Length} characters; {MaxLength} are allowed");
        return new PopSelector(new Parser(text).All());
    }

    public bool Matches(NodeInfo node) => _matches(TraitsOf(node));

    /// <param name="traits">A node's traits, from <see cref="TraitsOf"/>.</param>
    public bool Matches(IReadOnlyDictionary<string, string> traits) => _matches(traits);

    public static IReadOnlyDictionary<string, string> TraitsOf(NodeInfo node) =>
        new Dictionary<string, string>(node.Labels, StringComparer.Ordinal) { ["id"] = node.Id, ["name"] = node.Name, ["region"] = node.Region };

    /// <summary>A recursive descent parser with one method per grammar rule.</summary>
    sealed class Parser(string text)
    {
        int _at;

        public Func<IReadOnlyDictionary<string, string>, bool> All()
        {
            var all = Either();
            SkipSpace();
            return _at == text.Length ? all : throw Wrong("&&, || or the end");
        }

        Func<IReadOnlyDictionary<string, string>, bool> Either()
        {
            var left = Both();
            while (Take("||"))
            {
                var (first, second) = (left, Both());
                left = node => first(node) || second(node);
            }

            return left;
        }

        Func<IReadOnlyDictionary<string, string>, bool> Both()
        {
            var left = One();
            while (Take("&&"))
            {
                var (first, second) = (left, One());
                left = node => first(node) && second(node);
            }

            return left;
        }

        Func<IReadOnlyDictionary<string, string>, bool> One()
        {
            if (Take("!"))
            {
                var one = One();
                return node => !one(node);
            }

            if (!Take("(")) return Comparison();
            var inner = Either();
            return Take(")") ? inner : throw Wrong(")");
        }

        Func<IReadOnlyDictionary<string, string>, bool> Comparison()
        {
            var name = Name();
            var isEqual = Take("==") || (Take("!=") ? false : throw Wrong("== or !="));
            var value = Value();
            return node => node.GetValueOrDefault(name, "") == value == isEqual;
        }

        string Name()
        {
            SkipSpace();
            var from = _at;
            while (_at < text.Length && (char.IsAsciiLetterOrDigit(text[_at]) || text[_at] is '_' or '-' or '.')) _at++;
            return _at > from ? text[from.._at] : throw Wrong("the name of a label");
        }

        string Value()
        {
            if (!Take("'")) throw Wrong("a value in '…'");
            var end = text.IndexOf('\'', _at);
            if (end < 0) throw Wrong("the closing '");
            var value = text[_at..end];
            _at = end + 1;
            return value;
        }

        bool Take(string sign)
        {
            SkipSpace();
            if (!text.AsSpan(_at).StartsWith(sign, StringComparison.Ordinal)) return false;
            _at += sign.Length;
            return true;
        }

        void SkipSpace()
        {
            while (_at < text.Length && text[_at] == ' ') _at++;
        }

        FormatException Wrong(string expected) => new($"expected {expected} at character {_at + 1} of {text}");
    }
}
