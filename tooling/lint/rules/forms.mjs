/** The console's forms come from react-hook-form through `ui/forms`, and its URL state from nuqs. */
import { findAll } from "../project.mjs";

const pages = /^apps\/console\/src\/(app|features|ui)\//;
const formComponent = "apps/console/src/ui/forms/form.tsx";
const form = /<form[\s>]|\bnew FormData\b/g;
const urlState = /\buseSearchParams\b|\bnew URLSearchParams\b|\bhistory\.(push|replace)State\b/g;

/** @type {import("../project.mjs").Rule} */
export const rule = {
  name: "forms",
  check(project) {
    return project.files
      .filter(({ path, isCode, isTest }) => isCode && !isTest && pages.test(path) && path !== formComponent)
      .flatMap((file) => [
        ...findAll(file, file.bare, form, () => "use Form and useForm from ui/forms"),
        ...findAll(file, file.bare, urlState, () => "read and write the URL's query with nuqs"),
      ]);
  },
};
