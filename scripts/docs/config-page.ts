import { Document, visit } from "yaml";
import { markdownTable } from "./markdown-table.ts";
import type { Json } from "#core/util/json.ts";
import { ConfigFile, credentials, Environment } from "#config/config-schema.ts";
import { exampleOf, fieldsOf, schemaOf, type Field, type Schema } from "#config/settings.ts";

/** A key of `nonet.yaml` or a variable, as its schema describes it. */
interface Setting {
  /** `nodes.web.count`, without the section it belongs to. */
  readonly path: string;
  readonly description: string;
  readonly type: string;
  readonly fallback: string;
  /** `undefined` where the schema tells none. */
  readonly example: Json | undefined;
}

/** A key at the top of `nonet.yaml`, and all keys below it. */
interface Section extends Setting {
  readonly keys: readonly Setting[];
}

/** Everything that `nonet.yaml` may say. */
export const fileSections = (): Section[] =>
  fieldsOf(schemaOf(ConfigFile)).map((field) => ({ ...settingOf(field), keys: settingsBelow(field.schema) }));

/** Every environment variable. */
export const variables = (): Setting[] => settingsBelow(schemaOf(Environment));

/** The page of the documentation about the configuration, as Markdown; written from the schemas that read it. */
export function configPage(): string {
  const sections = fileSections().map((section) => {
    const { path, description, example = null, keys } = section;
    const rows = (keys.length === 0 ? [section] : keys).map((key) => [...rowOf(key), relink(key.description)]);
    const table = markdownTable([["key", "type", "default", "meaning"], ...rows]);
    const yaml = `\`\`\`yaml\n${yamlOf({ [path]: example })}\`\`\``;
    return [`### ${path}`, ...(keys.length === 0 ? [] : [relink(description)]), yaml, table].join("\n\n");
  });
  const rows = variables().map((one) => [
    ...rowOf(one),
    one.example === undefined ? "" : code(one.example),
    relink(one.description),
  ]);
  const files = Object.entries(credentials).map(([file, variable]) => [code(file), code(variable)]);
  return `# Configuration

Nonet reads \`nonet.yaml\` and the environment. [nonet.example.yaml](../../nonet.example.yaml) is a good starting point.

Keep secrets in the environment: either in a \`.env\` file (mode 0600) in the folder where Nonet starts, or in systemd credentials.
In \`.env\`, quote any value that contains \`#\`, and put a space before a comment; Nonet rejects \`MAIL_PASSWORD=a#b\`.
An empty variable counts as not set. A variable that is set in the shell overrides the same variable in \`.env\`.

Before it changes anything, Nonet reports every mistake with its line and a valid value. \`nonet doctor\` also checks tokens, regions
and plans. \`nonet.yaml\` can be up to 1 MB in size, with up to 10,000 entries in any one list or section.

Save all files as UTF-8. At startup and on a reload, Nonet rejects a file in another encoding, such as Windows-1252 or UTF-16, and
reports the line. It also rejects a value in curly quotes (“…”), so use straight quotes. In \`nonet.yaml\`, use plain dashes, and
indent with spaces.

Editors with a YAML language server can autocomplete and validate \`nonet.yaml\`. Put \`nonet.schema.json\` in the same folder, and
copy the first line of the example file.

\`systemctl reload nonet\` or \`kill -HUP\` reloads \`nonet.yaml\`. Changes to \`slack\`, \`discord\`, \`web\`, \`http\`,
\`extensions\` and environment variables take effect only after a restart.

This page is generated from \`src/config/config-schema.ts\`.

## nonet.yaml

${sections.join("\n\n")}

## Environment

${markdownTable([["variable", "type", "default", "example", "meaning"], ...rows])}

The [lab](../../packages/lab/README.md#variables) has variables of its own.

### Credentials

You can pass these secrets as systemd credentials (\`LoadCredential\`) instead of variables:

${markdownTable([["credential", "variable"], ...files, [code("nonet-key"), code("NONET_KEY")]])}
`;
}

/** Descriptions link to other pages by their path below `docs`, and this page is one folder deeper. */
const relink = (description: string): string => description.replaceAll(/\]\((?!#|\w+:)/g, "](../");

const rowOf = ({ path, type, fallback }: Setting): string[] => [code(path), type, fallback];

const code = (value: unknown): string => `\`${typeof value === "string" ? value : JSON.stringify(value)}\``;

/** Every key below a schema, those within others included. */
const settingsBelow = (schema: Schema, above = ""): Setting[] =>
  fieldsOf(schema, above).flatMap((field) => [settingOf(field), ...settingsBelow(field.schema, `${field.path}.`)]);

function settingOf({ path, schema, isRequired }: Field): Setting {
  const { default: fallback, description = "" } = schema;
  const isPlain = fallback !== undefined && typeof fallback !== "object";
  return {
    path,
    description,
    type: typeOf(schema),
    fallback: isRequired ? "required" : isPlain ? code(fallback) : "",
    example: exampleOf(schema),
  };
}

function typeOf({ type, enum: words, const: only, minimum, maximum }: Schema): string {
  if (only !== undefined) return code(only);
  if (words !== undefined) return words.map(code).join(", ");
  if ([type].flat().includes("boolean")) return "`true`, `false`";
  if (type === "integer") return `${minimum} to ${maximum}`;
  if (type === "number") return "number";
  return type === "array" ? "list" : type === "object" ? "" : "text";
}

/** As the formatter wants it, with what is short on one line. */
function yamlOf(value: Json): string {
  const document = new Document(value);
  visit(document, {
    Collection(key, node) {
      node.flow = key !== null && JSON.stringify(node).length < 70;
    },
  });
  return document.toString({ lineWidth: 0 }).replaceAll("[ ", "[").replaceAll(" ]", "]");
}
