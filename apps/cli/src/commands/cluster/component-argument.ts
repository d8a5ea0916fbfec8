/** The `<component>` argument of the `degree` commands. */
import { SERVER_COMPONENTS, type ServerComponent } from "@redoubt/shared";
import { Argument, InvalidArgumentError } from "commander";

function component(text: string): ServerComponent {
  const found = SERVER_COMPONENTS.find((name) => name === text);
  if (!found) throw new InvalidArgumentError(`one of ${SERVER_COMPONENTS.join(", ")} expected`);
  return found;
}

export const componentArgument = (): Argument =>
  new Argument("<component>", "component to scale").choices(SERVER_COMPONENTS).argParser(component);
